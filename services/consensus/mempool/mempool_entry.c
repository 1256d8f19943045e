#include "services/consensus/mempool/mempool_state.h"

#include "common/pure/base/must.h"

static uint32_t *wheel_bucket(struct mempool *pool, uint64_t height)
{
    return &pool->wheel[height % WHEEL_BUCKETS];
}

static uint32_t hash_of(const struct mempool *pool, const struct hash *id)
{
    struct last_id *last = pool->last_id;

    if (!hash_eq(&last->id, id))
        *last = (struct last_id){*id, slot_index_hash(&pool->index, id)};
    return last->hash;
}

uint32_t mempool_entry_find(const struct mempool *pool, const struct hash *id)
{
    return slot_index_find_hashed(&pool->index, id, hash_of(pool, id));
}

uint32_t mempool_entry_new(struct mempool *pool, const struct hash *id, enum entry_state state)
{
    uint32_t slot = ring_take(pool->order, &pool->free);
    if (slot == SLOT_NONE) {
        MUST(pool->n_touched < pool->entries_max);
        slot = pool->n_touched++;
    }
    pool->entries[slot] = (struct mempool_entry){.id = *id, .state = state};
    slot_index_insert_hashed(&pool->index, slot, hash_of(pool, id));
    return slot;
}

void mempool_entry_free(struct mempool *pool, uint32_t slot)
{
    slot_index_remove(&pool->index, slot);
    pool->entries[slot] = (struct mempool_entry){.state = ENTRY_FREE};
    ring_prepend(pool->order, &pool->free, slot);
}

/* The blocks that list the entry have one body more, or one less. */
static void count_bodies(struct mempool *pool, const struct mempool_entry *entry, bool is_here)
{
    for (uint64_t bits = entry->held; bits != 0; bits &= bits - 1) {
        struct mempool_block *block = &pool->blocks[__builtin_ctzll(bits)];
        if (is_here)
            block->n_live++;
        else
            block->n_live--;
    }
}

void mempool_entry_unwant(struct mempool *pool, uint32_t slot)
{
    struct mempool_entry *entry = &pool->entries[slot];
    if (entry->state == ENTRY_WANTED) {
        pool->n_wanted--;
        return;
    }
    MUST(entry->state == ENTRY_COMMITTED);
    ring_remove(pool->order, &pool->committed, slot);
    pool->n_committed--;
    entry->is_committed = true;
}

static void take_shares(struct mempool *pool, struct mempool_entry *entry,
                        const struct mempool_item *item)
{
    const struct key tenant = mempool_tenant_key(item->tenant);

    entry->origin = mempool_shares_take(&pool->origins, &item->origin, item->body->size);
    entry->actor = mempool_shares_take(&pool->actors, &item->actor, item->body->size);
    entry->tenant = mempool_shares_take(&pool->tenants, &tenant, item->body->size);
    for (enum mempool_lane lane = 0; lane < LANES; lane++) {
        if (pool->actors.list[entry->actor].bundles == 1)
            fair_account_reuse(&pool->turns.of_keys[entry->actor][lane].account);
        if (pool->tenants.list[entry->tenant].bundles == 1)
            fair_account_reuse(&pool->turns.of_tenants[entry->tenant][lane]);
    }
}

void mempool_entry_fill(struct mempool *pool, uint32_t slot, const struct mempool_item *item)
{
    struct mempool_entry *entry = &pool->entries[slot];
    entry->state = ENTRY_LIVE;
    entry->is_from_peer = item->is_from_peer;
    take_shares(pool, entry, item);
    if (!item->is_from_peer) {
        pool->clients.bundles++;
        pool->clients.bytes += item->body->size;
    }
    entry->body = body_ref(item->body);
    entry->nonce = item->nonce;
    entry->cost = item->cost;
    entry->is_config = item->is_config;
    entry->is_renewal = item->is_renewal;
    entry->expiry_height = item->expiry_height;
    entry->received_ms = entry->ready_ms = item->received_ms;
    entry->is_spreading = item->is_spreading;
    pool->may_release |= item->is_spreading;
    entry->holders = 0;
    mempool_entry_hold_back(pool, entry);
    entry->sent = entry->repeated = 0;
    entry->n_offers = 0;
    entry->resent_ms = 0;
    ring_append(pool->order, &pool->live, slot);
    ring_prepend(pool->wheel_links, wheel_bucket(pool, entry->expiry_height), slot);
    if (pool->first_unsent == SLOT_NONE)
        pool->first_unsent = slot;
    pool->n_live++;
    pool->n_config += entry->is_config;
    pool->bytes += item->body->size;
    pool->cost += item->cost;
    count_bodies(pool, entry, true);
}

/* From LIVE to no body; the caller sets the new state. */
void mempool_entry_empty(struct mempool *pool, uint32_t slot)
{
    struct mempool_entry *entry = &pool->entries[slot];
    MUST(entry->state == ENTRY_LIVE);
    if (pool->first_unsent == slot)
        pool->first_unsent = mempool_next_live(pool, slot);
    ring_remove(pool->order, &pool->live, slot);
    ring_remove(pool->wheel_links, wheel_bucket(pool, entry->expiry_height), slot);
    pool->held_back[entry->actor].n -= entry->is_held_back;
    pool->may_release |= entry->is_held_back;
    entry->is_spreading = entry->is_held_back = false;
    mempool_shares_give(&pool->origins, entry->origin, entry->body->size);
    mempool_shares_give(&pool->actors, entry->actor, entry->body->size);
    mempool_shares_give(&pool->tenants, entry->tenant, entry->body->size);
    if (!entry->is_from_peer) {
        pool->clients.bundles--;
        pool->clients.bytes -= entry->body->size;
    }
    if (entry->n_offers > 0) {
        pool->offered.bundles--;
        pool->offered.bytes -= entry->body->size;
    }
    pool->n_live--;
    pool->n_config -= entry->is_config;
    pool->bytes -= entry->body->size;
    pool->cost -= entry->cost;
    body_unref(&entry->body);
    count_bodies(pool, entry, false);
}

/* For an entry that has no body and is not remembered: wanted while a block lists it. */
void mempool_entry_want(struct mempool *pool, uint32_t slot)
{
    if (pool->entries[slot].held == 0) {
        mempool_entry_free(pool, slot);
        return;
    }
    pool->entries[slot].state = ENTRY_WANTED;
    pool->entries[slot].is_committed = pool->entries[slot].is_executed = false;
    pool->n_wanted++;
}
