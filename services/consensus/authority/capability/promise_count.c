#include "services/consensus/authority/capability/promise_count.h"

#include "common/pure/governance/quota_promise.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/capability/share_count.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/lookup/capability.h"

static uint32_t promised_tables(const struct authority *authority, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];

    if (capability->depth != 1 || capability->has_ended ||
        authority->rules < RULES_PROMISED_QUOTAS ||
        (authority->spaces_of_t0 >> capability->space & 1) == 0)
        return 0;
    const struct capability_terms terms = capability_terms_of(authority, slot);
    const struct quota_promise promise = quota_promise_of(&terms);
    return (promise.leases > 0 ? 1u << SHARE_OF_LEASES | 1u << SHARE_OF_WAITERS : 0) |
           (promise.actors > 0 ? 1u << SHARE_OF_PLACES : 0) |
           (promise.cells > 0 ? 1u << SHARE_OF_OBJECTS | 1u << SHARE_OF_CELLS : 0);
}

/* `sign` is 1 or -1. */
static void count(struct authority *authority, const struct capability *capability, int sign)
{
    for (enum share_table table = 0; table < SHARE_TABLES; table++) {
        if (!promise_is_given(capability, table))
            continue;
        const uint32_t quota = share_quota(capability, table);
        const uint32_t n_unused = share_less(quota, share_taken_of_promise(capability, table));
        authority->promises[table].n_promised += (uint64_t)sign * quota;
        authority->promises[table].n_unused += (uint64_t)sign * n_unused;
        authority->capabilities[capability->root].promise.n_used[table] +=
            (uint32_t)sign * (quota - n_unused);
    }
}

/* True: the capability had a promise, or has one now. */
static bool set_tables(struct authority *authority, uint32_t slot, uint32_t tables)
{
    struct capability *capability = &authority->capabilities[slot];

    if ((capability->promise.tables | tables) == 0)
        return false;
    count(authority, capability, -1);
    capability->promise.tables = tables;
    capability->heights.crossed_limit = authority->undo->height;
    count(authority, capability, 1);
    return true;
}

void promise_withdraw(struct authority *authority, uint32_t slot)
{
    if (set_tables(authority, slot, 0))
        share_divide_tables(authority);
}

void promise_give(struct authority *authority, uint32_t slot)
{
    if (set_tables(authority, slot, promised_tables(authority, slot)))
        share_divide_tables(authority);
}

void promise_give_all(struct authority *authority)
{
    const struct capability *all = authority->capabilities;

    if (authority->rules < RULES_PROMISED_QUOTAS)
        return;
    for (uint32_t root = authority->first_root; root != SLOT_NONE; root = all[root].next_sibling)
        for (uint32_t at = all[root].first_child; at != SLOT_NONE; at = all[at].next_sibling)
            (void)set_tables(authority, at, promised_tables(authority, at));
    share_divide_tables(authority);
}

void promise_note_retired(struct authority *authority, uint32_t slot)
{
    struct promise_counts *counts = promise_counts_of(authority, slot);

    if (counts == nullptr || authority->capabilities[slot].depth < 2)
        return;
    if (counts->retired_height != promise_height(authority))
        counts->n_retired = 0;
    counts->retired_height = promise_height(authority);
    counts->n_retired++;
    counts->n_below--;
}
