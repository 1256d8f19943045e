/* PROPOSE 6: large bundles wait until a quorum holds them, and keep their key's order meanwhile. */
#include "services/consensus/mempool/mempool_state.h"

void mempool_entry_hold_back(struct mempool *pool, struct mempool_entry *entry)
{
    uint32_t *n_of_key = &pool->n_held_back[entry->actor];

    entry->is_held_back =
        entry->is_spreading || (*n_of_key > 0 && !entry->is_renewal && !entry->is_config);
    *n_of_key += entry->is_held_back;
}

void mempool_release(struct mempool *pool, uint64_t validators, uint32_t n_needed, uint64_t now_ms)
{
    if (!pool->may_release)
        return;
    pool->may_release = false;
    for (uint32_t at = pool->live; at != SLOT_NONE; at = mempool_next_live(pool, at))
        pool->n_held_back[pool->entries[at].actor] = 0;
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
