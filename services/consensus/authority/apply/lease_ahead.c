#include "services/consensus/authority/apply/lease_ahead.h"

#include "common/pure/base/hash_many.h"
#include "common/pure/base/must.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/wire/wire_quick.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/apply/lease_prefetch.h"

#define PREFIX_BYTES_MAX (sizeof(LEASE_TAG) + 1 + ID_BYTES_MAX)

static_assert(PREFIX_BYTES_MAX <= HASH_MANY_PREFIX_MAX, "the longest namespace fits");

static struct span resource_of(const struct admit_event *event)
{
    bool is_about_lease = event->type == EVENT_LeaseIssued ||
                          event_right(event->type) == EVENT_LeaseRenewed ||
                          event->type == EVENT_LeaseReleased;

    return is_about_lease && event->decoded.verdict == PAYLOAD_OK ? admit_resource(event)
                                                                  : span_of(nullptr, 0);
}

/* What entry_key hashes before the name. */
static struct span prefix_of(struct span space, uint8_t out[PREFIX_BYTES_MAX])
{
    memcpy(out, LEASE_TAG, sizeof(LEASE_TAG));
    out[sizeof(LEASE_TAG)] = (uint8_t)space.size;
    memcpy(out + sizeof(LEASE_TAG) + 1, space.data, space.size);
    return span_of(out, sizeof(LEASE_TAG) + 1 + space.size);
}

static uint32_t locate(const struct slot_index *index, const struct hash *key)
{
    uint32_t hash = slot_index_hash(index, key);

    slot_index_prefetch_bucket(index, hash);
    return hash;
}

void lease_ahead_prepare(const struct act *act, const struct admit_event *events, uint32_t n,
                         struct lease_hint *ret_hints)
{
    const struct authority *authority = act->authority;
    struct span resources[LEASE_AHEAD_MAX];
    UNCLEARED struct hash keys[LEASE_AHEAD_MAX];
    uint8_t prefix[PREFIX_BYTES_MAX];
    size_t n_keys = 0;

    MUST(n <= LEASE_AHEAD_MAX);
    for (uint32_t i = 0; i < n; i++) {
        const struct span resource = resource_of(&events[i]);
        ret_hints[i].resource = resources[n_keys] = resource;
        ret_hints[i].space = act->space;
        ret_hints[i].id = (struct hash){{0}};
        n_keys += resource.size > 0;
    }
    if (n_keys == 0)
        return;
    hash_many(prefix_of(name_span(&authority->spaces[act->space]), prefix), resources, n_keys,
              keys);
    for (uint32_t i = 0, at = 0; i < n; i++) {
        struct lease_hint *hint = &ret_hints[i];
        if (hint->resource.size == 0)
            continue;
        hint->key = keys[at++];
        hint->key_hash = locate(&authority->lease_table.index, &hint->key);
        if (events[i].type != EVENT_LeaseIssued)
            continue;
        hint->id = lease_id(act->bundle, act->position + i);
        hint->id_hash = locate(&authority->lease_ids, &hint->id);
    }
}

void lease_ahead_prefetch(const struct authority *authority, const struct lease_hint *hint)
{
    if (hint->resource.size == 0)
        return;
    slot_index_prefetch_chain(&authority->lease_table.index, hint->key_hash);
    if (!hash_is_zero(&hint->id))
        slot_index_prefetch_chain(&authority->lease_ids, hint->id_hash);
}

uint32_t lease_ahead_find(const struct act *act, struct span resource, struct hash *ret_key)
{
    const struct table *table = &act->authority->lease_table;
    const struct lease_hint *hint = act->hint;

    if (hint == nullptr || hint->resource.size == 0 || hint->space != act->space ||
        !quick_eq(hint->resource, resource)) {
        *ret_key = lease_key(act->authority, act->space, resource);
        return table_find(table, ret_key);
    }
    *ret_key = hint->key;
    return slot_index_find_hashed(&table->index, &hint->key, hint->key_hash);
}

uint32_t lease_ahead_add_slot(const struct act *act, const struct hash *key)
{
    struct table *table = &act->authority->lease_table;
    const struct lease_hint *hint = act->hint;

    if (hint == nullptr || hint->resource.size == 0 || !hash_eq(&hint->key, key))
        return table_add(table, key);
    return table_add_hashed(table, key, hint->key_hash);
}

/* Each pass reads what the one before has fetched. */
void authority_prefetch_leases(const struct authority *authority, const struct bundle_view *bundle,
                               uint32_t first)
{
    const struct slot_index *index = &authority->lease_ids;
    const uint32_t n_left = bundle->events.n - first;
    const uint32_t n = n_left < LEASE_PREFETCH_EVENTS ? n_left : LEASE_PREFETCH_EVENTS;
    UNCLEARED struct hash ids[LEASE_PREFETCH_EVENTS];
    UNCLEARED uint32_t hashes[LEASE_PREFETCH_EVENTS];

    for (uint32_t i = 0; i < n; i++) {
        ids[i] = lease_id(&bundle->id, first + i);
        hashes[i] = locate(index, &ids[i]);
    }
    for (uint32_t i = 0; i < n; i++)
        slot_index_prefetch_chain(index, hashes[i]);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t slot = slot_index_find_hashed(index, &ids[i], hashes[i]);
        if (slot == SLOT_NONE)
            continue;
        const struct lease *lease = &authority->leases[slot];
        __builtin_prefetch(&lease->number);
        __builtin_prefetch(&lease->claim_ttl_ms);
        __builtin_prefetch(lease_holder(authority, lease).data);
    }
}
