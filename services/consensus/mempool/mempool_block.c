#include "services/consensus/mempool/mempool_state.h"

#include "common/pure/base/must.h"

uint32_t mempool_block_find(const struct mempool *pool, const struct hash *block)
{
    uint32_t number = 0;
    while (number < MEMPOOL_BLOCKS_MAX &&
           !(pool->blocks[number].is_used && hash_eq(&pool->blocks[number].id, block)))
        number++;
    return number;
}

static uint32_t unused_number(const struct mempool *pool)
{
    uint32_t number = 0;
    while (number < MEMPOOL_BLOCKS_MAX && pool->blocks[number].is_used)
        number++;
    return number;
}

/* Exactly one marked block lists the entry. */
static bool is_single(uint64_t held)
{
    return held != 0 && (held & (held - 1)) == 0;
}

static void list_bundle(struct mempool *pool, uint32_t number, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);
    if (slot == SLOT_NONE) {
        slot = mempool_entry_new(pool, id, ENTRY_WANTED);
        pool->n_wanted++;
    }
    struct mempool_entry *entry = &pool->entries[slot];
    uint64_t bit = UINT64_C(1) << number;
    if ((entry->held & bit) != 0)
        return; /* listed twice: not for us to judge */
    pool->n_shared += is_single(entry->held);
    entry->held |= bit;
    entry->repeated = 0;

    struct mempool_block *block = &pool->blocks[number];
    pool->listed[number * BLOCK_BUNDLES_MAX + block->n++] = slot;
    if (entry->state == ENTRY_LIVE)
        block->n_live++;
}

bool mempool_mark(struct mempool *pool, const struct hash *block, const struct hash *ids,
                  uint32_t n_ids)
{
    MUST(n_ids <= BLOCK_BUNDLES_MAX);
    if (mempool_block_find(pool, block) < MEMPOOL_BLOCKS_MAX)
        return true;
    uint32_t number = unused_number(pool);
    if (number == MEMPOOL_BLOCKS_MAX)
        return false;
    pool->blocks[number] = (struct mempool_block){.id = *block, .is_used = true};
    pool->n_blocks++;
    for (uint32_t i = 0; i < n_ids; i++)
        list_bundle(pool, number, &ids[i]);
    return true;
}

void mempool_unmark(struct mempool *pool, const struct hash *block)
{
    uint32_t number = mempool_block_find(pool, block);
    if (number == MEMPOOL_BLOCKS_MAX)
        return;
    uint32_t n = pool->blocks[number].n;
    pool->blocks[number] = (struct mempool_block){0};
    pool->n_blocks--;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t slot = pool->listed[number * BLOCK_BUNDLES_MAX + i];
        pool->entries[slot].held &= ~(UINT64_C(1) << number);
        pool->n_shared -= is_single(pool->entries[slot].held);
        mempool_settle(pool, slot);
    }
}

static void forget(struct mempool *pool, uint32_t slot)
{
    ring_remove(pool->order, &pool->committed, slot);
    pool->n_committed--;
    mempool_entry_want(pool, slot);
}

static void append_committed(struct mempool *pool, uint32_t slot)
{
    pool->entries[slot].state = ENTRY_COMMITTED;
    ring_append(pool->order, &pool->committed, slot);
    if (++pool->n_committed > pool->committed_max)
        forget(pool, pool->committed);
}

void mempool_remember(struct mempool *pool, uint32_t slot)
{
    mempool_entry_empty(pool, slot);
    append_committed(pool, slot);
    if (pool->entries[slot].is_executed)
        forget(pool, slot);
}

static void commit_bundle(struct mempool *pool, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);
    if (slot == SLOT_NONE) {
        slot = mempool_entry_new(pool, id, ENTRY_WANTED);
        pool->n_wanted++;
    }
    struct mempool_entry *entry = &pool->entries[slot];
    if (entry->state == ENTRY_COMMITTED)
        return;
    if (entry->state == ENTRY_WANTED) {
        pool->n_wanted--;
        append_committed(pool, slot);
        return;
    }
    entry->is_committed = true;
    mempool_settle(pool, slot);
}

void mempool_commit(struct mempool *pool, const struct hash *block, const struct hash *ids,
                    uint32_t n_ids)
{
    for (uint32_t i = 0; i < n_ids; i++)
        commit_bundle(pool, &ids[i]);
    mempool_unmark(pool, block);
}

void mempool_forget(struct mempool *pool, const struct hash *ids, uint32_t n_ids)
{
    for (uint32_t i = 0; i < n_ids; i++) {
        uint32_t slot = mempool_entry_find(pool, &ids[i]);
        if (slot == SLOT_NONE)
            continue;
        if (pool->entries[slot].state == ENTRY_COMMITTED)
            forget(pool, slot);
        else
            pool->entries[slot].is_executed = pool->entries[slot].is_committed;
    }
}

uint32_t mempool_n_listed(const struct mempool *pool, const struct hash *block)
{
    uint32_t number = mempool_block_find(pool, block);
    return number == MEMPOOL_BLOCKS_MAX ? 0 : pool->blocks[number].n;
}
