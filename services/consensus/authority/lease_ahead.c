#include "services/consensus/authority/lease_ahead.h"

#include "common/pure/base/hash_many.h"
#include "common/pure/base/must.h"
#include "common/pure/event/lease_id.h"

#define PREFIX_BYTES_MAX (sizeof(LEASE_TAG) + 1 + ID_BYTES_MAX)

_Static_assert(PREFIX_BYTES_MAX <= HASH_MANY_PREFIX_MAX, "the longest namespace fits");

static struct span resource_of(const struct admit_event *event)
{
    bool is_about_lease = event->type == EVENT_LeaseIssued || event->type == EVENT_LeaseRenewed ||
                          event->type == EVENT_LeaseReleased;

    return is_about_lease && event->decoded.verdict == PAYLOAD_OK ? admit_resource(event)
                                                                  : span_of(NULL, 0);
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
        ret_hints[i] =
            (struct lease_hint){.resource = resource_of(&events[i]), .space = act->space};
        resources[n_keys] = ret_hints[i].resource;
        n_keys += ret_hints[i].resource.size > 0;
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
