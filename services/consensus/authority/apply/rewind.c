#include "services/consensus/authority/apply/rewind.h"

#include "common/pure/base/hash.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/apply/lease_wait.h"
#include "services/consensus/authority/apply/step_lapse.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/history/undo_store.h"

#define REWIND_TAG "apm2/rewind/1"

bool authority_rewinds(const struct authority *authority)
{
    return authority->rewind.is_open;
}

uint64_t authority_time_ms(const struct authority *authority)
{
    return authority->time_ms;
}

struct rewind_walk rewind_begin(struct authority *authority, uint64_t time_ms)
{
    struct rewind *rewind = &authority->rewind;
    bool goes_back = rewind->is_open && time_ms < authority->time_ms;

    rewind->is_open = false;
    if (!goes_back)
        return (struct rewind_walk){.from_ms = 0};

    const struct hash key = hash_tagged(REWIND_TAG, nullptr, 0);
    uint8_t bytes[16];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    rewind->total_ms += authority->time_ms - time_ms;
    writer_u64(&writer, rewind->total_ms);
    authority_put(authority, &key, &writer);
    return (struct rewind_walk){.from_ms = authority->time_ms};
}

/* Blocks end a bounded number of leases, so some may be over and still be here. They stay over. */
static void move_lease(struct authority *authority, uint32_t slot, uint64_t from_ms)
{
    struct lease *lease = &authority->leases[slot];

    /* The outage may have been the jump of the clock, so a term under grace must not keep it. */
    if (lease->grace_ms != 0 && lease->grace_ms != LEASE_GRACE_ASKED) {
        uint64_t grace_ms = lease->grace_ms;
        lease->grace_ms = 0;
        lease_set_term(authority, slot, lease->renewed_at_ms + grace_ms,
                       lease->expires_at_ms + grace_ms);
    }
    uint64_t free_at_ms = lease_free_after(authority, lease->expires_at_ms);
    uint64_t by_ms = free_at_ms <= from_ms
                         ? minus_u64(free_at_ms, authority->time_ms)
                         : minus_u64(lease->renewed_at_ms, authority->time_ms + REWIND_MARGIN_MS);

    if (by_ms > 0)
        lease_set_term(authority, slot, minus_u64(lease->renewed_at_ms, by_ms),
                       minus_u64(lease->expires_at_ms, by_ms));
}

static void move_place(struct authority *authority, uint32_t slot, uint64_t from_ms)
{
    struct place *place = &authority->queues.places[slot];
    uint64_t latest_ms = authority->time_ms;

    if (place->expires_at_ms > from_ms)
        latest_ms += REWIND_MARGIN_MS + (place->is_called ? CLAIM_WITHIN_MS : PLACE_TTL_MS);
    if (place->expires_at_ms <= latest_ms)
        return;
    place->expires_at_ms = latest_ms;
    lease_queue_put(authority, slot);
}

/* One entry, so that the order of the changes does not depend on how the work is cut. False:
 * nothing was left. */
static bool step(struct authority *authority, struct rewind_walk *walk)
{
    /* A capability that has lapsed must not come back. */
    if (walk->next_lease == 0 && capability_sweep(authority, walk->from_ms, 1) > 0)
        return true;
    if (walk->next_lease < authority->lease_table.n_touched) {
        if (table_is_used(&authority->lease_table, walk->next_lease))
            move_lease(authority, walk->next_lease, walk->from_ms);
        walk->next_lease++;
        return true;
    }
    if (walk->next_object < authority->objects.table.n_touched) {
        if (table_is_used(&authority->objects.table, walk->next_object) &&
            authority->objects.all[walk->next_object].is_typed)
            lapse_rewind(authority, walk->next_object, walk->from_ms);
        walk->next_object++;
        return true;
    }
    if (walk->next_place == authority->queues.place_table.n_touched)
        return false;
    if (table_is_used(&authority->queues.place_table, walk->next_place))
        move_place(authority, walk->next_place, walk->from_ms);
    walk->next_place++;
    return true;
}

bool rewind_go_on(struct authority *authority, struct rewind_walk *walk, uint32_t n)
{
    /* Ends move without undo entries. A list of an earlier height would show an object's new end,
     * and would judge that of a lease by the old time and omit the lease. */
    if (walk->from_ms != 0)
        undo_store_forget_up_to(&authority->undo->store, authority->undo->height);
    for (uint32_t i = 0; i < n && walk->from_ms != 0; i++)
        if (!step(authority, walk))
            walk->from_ms = 0;
    return walk->from_ms == 0;
}
