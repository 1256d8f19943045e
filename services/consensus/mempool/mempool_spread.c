/* PROPOSE 6: large bundles wait until a quorum holds them, and keep their key's order meanwhile. */
#include "services/consensus/mempool/mempool_state.h"

/* A validator that has a later bundle without the large one cannot know of the order, and would
 * blame the leader for the wait. */
void mempool_entry_hold_back(struct mempool *pool, struct mempool_entry *entry)
{
    struct held_back *ahead = &pool->held_back[entry->actor];

    entry->is_held_back =
        entry->is_spreading || (ahead->n > 0 && !entry->is_renewal && !entry->is_config &&
                                (entry->holders & ~ahead->holders) == 0);
    if (entry->is_spreading)
        ahead->holders = ahead->n == 0 ? entry->holders : ahead->holders & entry->holders;
    ahead->n += entry->is_held_back;
}

void mempool_release(struct mempool *pool, uint64_t validators, uint32_t n_needed, uint64_t now_ms)
{
    if (!pool->may_release)
        return;
    pool->may_release = false;
    for (uint32_t at = pool->live; at != SLOT_NONE; at = mempool_next_live(pool, at))
        pool->held_back[pool->entries[at].actor].n = 0;
    for (uint32_t at = pool->live; at != SLOT_NONE; at = mempool_next_live(pool, at)) {
        struct mempool_entry *entry = &pool->entries[at];
        if (!entry->is_held_back)
            continue;
        if ((uint32_t)__builtin_popcountll(entry->holders & validators) >= n_needed)
            entry->is_spreading = false;
        mempool_entry_hold_back(pool, entry);
        entry->ready_ms = now_ms;
    }
}
