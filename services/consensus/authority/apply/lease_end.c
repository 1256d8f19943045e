#include "services/consensus/authority/apply/lease_end.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/history/indirect_end.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/lease/lease_grace.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lease/lease_session.h"
#include "services/consensus/authority/capability/lease_share.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/object/lock_link.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/object/object_lease.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/history/undo_log.h"

/* In one block, to find leases whose capability or session has ended. */
constexpr unsigned SLOTS_SEARCHED_MAX = 8192;
/* For each new lease. */
constexpr unsigned SLOTS_SEARCHED_FOR_ONE = 64;
constexpr unsigned FREED_FOR_ONE = 2;

static bool frees_promptly(const struct authority *authority)
{
    return authority->rules >= RULES_PROMPT_CLEANUP;
}

void lease_drop(struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    undo_note_row(authority, ROWS_LEASES, slot);
    indirect_end_note_removal(authority, slot);
    lease_queue_on_end(authority, slot,
                       lease->claim_ttl_ms != 0 &&
                           lease_free_after(authority, lease->expires_at_ms) <= authority->time_ms);
    lease_session_leave(authority, slot);
    object_lease_on_end(authority, slot);
    if (authority->leases[slot].n_members > 0 && !frees_promptly(authority))
        authority->cleanup.n_left = authority->lease_table.capacity;
    slot_index_remove(&authority->lease_ids, slot);
    authority_remove(authority, &authority->lease_table.keys[slot]);
    expiry_remove(&authority->lease_expiry, slot);
    share_give_back(authority, authority->leases[slot].payer);
    names_remove(&authority->lease_names, lease->names,
                 (uint32_t)lease->resource_size + lease->holder_size);
    table_remove(&authority->lease_table, slot);
}

/* A key that has lost its etcd lease ends at one revision with that lease's other keys. */
void lease_delete_key(struct authority *authority, struct derived *derived, uint32_t key)
{
    if (key == KEY_NONE)
        return;
    const struct object *object = &authority->objects.all[key - 1];
    if (object->lease_size > 0 && lease_find_id(authority, &object->lease_id) == SLOT_NONE)
        return;
    const union event_payload payload = {.ObjectsRemoved.names = object_name(authority, key - 1)};
    authority_derive(authority, derived, object->space, EVENT_ObjectsRemoved, &payload);
    object_remove(authority, key - 1);
}

void lease_expire_now(struct authority *authority, struct derived *derived, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    uint64_t expired_at_ms =
        lease->expires_at_ms < derived->time_ms ? lease->expires_at_ms : derived->time_ms;
    UNCLEARED union event_payload payload;

    payload.LeaseExpired = (struct payload_LeaseExpired){
        .resource = lease_resource(authority, lease),
        .lease_id = lease->id,
        .holder = lease_holder(authority, lease),
        .expired_at_ms = expired_at_ms,
    };
    authority_derive(authority, derived, lease->space, EVENT_LeaseExpired, &payload);
    if (!hash_is_zero(&lease->session) && payer_is_lost(authority, lease, derived->time_ms))
        lease_session_note_loss(authority, &lease->session);
    const uint32_t key = lock_link_untie(authority, slot);
    lease_drop(authority, slot);
    lease_delete_key(authority, derived, key);
}

/* Leases run out in an order that has nothing to do with their places in memory. */
static void prefetch_lease(const struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    __builtin_prefetch(&lease->id);
    __builtin_prefetch(&lease->number);
    __builtin_prefetch(&lease->payer);
    __builtin_prefetch(&lease->claim_ttl_ms);
    __builtin_prefetch(&authority->lease_table.keys[slot]);
    __builtin_prefetch(&authority->lease_table.next_free[slot]);
    __builtin_prefetch(&authority->lease_expiry.places[slot]);
    slot_index_prefetch_link(&authority->lease_table.index, slot);
    slot_index_prefetch_link(&authority->lease_ids, slot);
}

/* What can be found only once that has arrived. */
static void prefetch_behind_lease(const struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    const struct span holder = lease_holder(authority, lease);

    __builtin_prefetch(lease_resource(authority, lease).data);
    __builtin_prefetch(holder.data + holder.size);
    slot_index_prefetch_slot(&authority->lease_table.index, slot);
    slot_index_prefetch_slot(&authority->lease_ids, slot);
}

static void expire_or_postpone(struct authority *authority, struct derived *derived, uint32_t slot)
{
    struct lease *lease = &authority->leases[slot];
    uint64_t grace_ms = lease_grace_ms(authority, lease);

    if (grace_ms == 0) {
        lease_expire_now(authority, derived, slot);
        return;
    }
    lease->grace_ms = grace_ms;
    lease_set_term(authority, slot, lease->renewed_at_ms, lease->expires_at_ms);
}

uint32_t lease_sweep(struct authority *authority, struct derived *derived, uint32_t max)
{
    uint32_t slot, next, n = 0;

    for (; n < max && expiry_due(&authority->lease_expiry, derived->time_ms, &slot); n++) {
        expiry_remove(&authority->lease_expiry, slot);
        if (expiry_due(&authority->lease_expiry, derived->time_ms, &next))
            prefetch_lease(authority, next);
        expire_or_postpone(authority, derived, slot);
        if (expiry_due(&authority->lease_expiry, derived->time_ms, &next))
            prefetch_behind_lease(authority, next);
    }
    return n;
}

/* Ends the lease if its session is gone, or T0 has ended it. If its payer was released, it ends or
 * goes to its heir. Returns the work, in leases that ended. */
static uint32_t settle(struct authority *authority, struct derived *derived, uint32_t slot)
{
    struct lease *lease = &authority->leases[slot];

    if (root_has_ended(authority, lease) ||
        (!hash_is_zero(&lease->session) &&
         lease_find_id(authority, &lease->session) == SLOT_NONE)) {
        lease_expire_now(authority, derived, slot);
        return 1;
    }
    if (share_find_released(authority, lease->payer) == SLOT_NONE)
        return 0;
    uint32_t work = 1 + payer_search_cost(authority, &lease->issuer);
    uint32_t heir = payer_heir(authority, lease, derived->time_ms);
    if (heir == SLOT_NONE) {
        lease_expire_now(authority, derived, slot);
        return work;
    }
    undo_note_row(authority, ROWS_LEASES, slot);
    indirect_end_note_inheritance(authority, slot);
    share_give_back(authority, lease->payer);
    share_take(authority, heir);
    lease->payer = heir;
    lease->era = root_era(authority, heir);
    lease_put(authority, slot);
    return work;
}

/* Slots that were never used hold nothing, so a table with few leases is searched in one go. */
static void skip_untouched(struct authority *authority)
{
    struct lease_cleanup *cleanup = &authority->cleanup;
    uint32_t n = authority->lease_table.capacity - cleanup->next_slot;

    if (authority->rules < RULES_QUEUES || cleanup->next_slot < authority->lease_table.n_touched)
        return;
    cleanup->n_left -= n < cleanup->n_left ? n : cleanup->n_left;
    cleanup->next_slot = 0;
}

/* Settles at most `max` of them, and looks at `n_slots` at most. */
static uint32_t clean_up(struct authority *authority, struct derived *derived, uint32_t n_slots,
                         uint32_t max)
{
    const struct table *table = &authority->lease_table;
    struct lease_cleanup *cleanup = &authority->cleanup;
    uint32_t n = 0;

    for (; frees_promptly(authority) && cleanup->first_orphan != SLOT_NONE && n < max; n++)
        lease_expire_now(authority, derived, cleanup->first_orphan);
    for (uint32_t i = 0; i < n_slots && cleanup->n_left > 0 && n < max; i++) {
        uint32_t slot = cleanup->next_slot;
        cleanup->next_slot = (slot + 1) % table->capacity;
        cleanup->n_left--;
        if (table_is_used(table, slot))
            n += settle(authority, derived, slot);
        skip_untouched(authority);
    }
    return n < max ? n : max;
}

uint32_t lease_clean_up(struct authority *authority, struct derived *derived, uint32_t max)
{
    return clean_up(authority, derived, SLOTS_SEARCHED_MAX, max);
}

uint64_t lease_next_end_ms(const struct authority *authority)
{
    const struct lease_cleanup *cleanup = &authority->cleanup;

    if (cleanup->first_orphan != SLOT_NONE || cleanup->n_left > 0)
        return 0;
    return expiry_first_ms(&authority->lease_expiry);
}

/* A bounded number of leases ends before the bundles' turn, so some that are over may still take
 * up room. Each new one therefore frees two old ones, if it finds any. Otherwise whoever makes and
 * releases many of them in each block would keep others out. */
void lease_make_room(struct authority *authority, struct derived *derived)
{
    uint32_t n_freed = lease_sweep(authority, derived, 1);

    if (frees_promptly(authority))
        (void)clean_up(authority, derived, SLOTS_SEARCHED_FOR_ONE, FREED_FOR_ONE - n_freed);
    else if (table_is_full(&authority->lease_table))
        (void)clean_up(authority, derived, SLOTS_SEARCHED_FOR_ONE, 1);
}
