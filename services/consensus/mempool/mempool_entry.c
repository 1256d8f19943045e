#include "services/consensus/mempool/mempool_state.h"

#include "common/pure/base/must.h"

/* ---- lists ---- */

void mempool_order_append(struct mempool *pool, struct list *list, uint32_t slot)
{
    pool->entries[slot].order = (struct entry_links){.next = SLOT_NONE, .prev = list->last};
    if (list->last == SLOT_NONE)
        list->first = slot;
    else
        pool->entries[list->last].order.next = slot;
    list->last = slot;
}

void mempool_order_remove(struct mempool *pool, struct list *list, uint32_t slot)
{
    struct entry_links links = pool->entries[slot].order;
    if (links.prev == SLOT_NONE)
        list->first = links.next;
    else
        pool->entries[links.prev].order.next = links.next;
    if (links.next == SLOT_NONE)
        list->last = links.prev;
    else
        pool->entries[links.next].order.prev = links.prev;
}

static uint32_t *wheel_bucket(struct mempool *pool, uint64_t height)
{
    return &pool->wheel[height % WHEEL_BUCKETS];
}

static void wheel_insert(struct mempool *pool, uint32_t slot)
{
    uint32_t *first = wheel_bucket(pool, pool->entries[slot].expiry_height);
    pool->entries[slot].wheel = (struct entry_links){.next = *first, .prev = SLOT_NONE};
    if (*first != SLOT_NONE)
        pool->entries[*first].wheel.prev = slot;
    *first = slot;
}

static void wheel_remove(struct mempool *pool, uint32_t slot)
{
    struct entry_links links = pool->entries[slot].wheel;
    if (links.prev == SLOT_NONE)
        *wheel_bucket(pool, pool->entries[slot].expiry_height) = links.next;
    else
        pool->entries[links.prev].wheel.next = links.next;
    if (links.next != SLOT_NONE)
        pool->entries[links.next].wheel.prev = links.prev;
}

/* ---- entries from one state to the next ---- */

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
    uint32_t slot = pool->free;
    if (slot == SLOT_NONE) {
        MUST(pool->n_touched < pool->entries_max);
        slot = pool->n_touched++;
    } else {
        pool->free = pool->entries[slot].order.next;
    }
    pool->entries[slot] = (struct mempool_entry){.id = *id, .state = state};
    slot_index_insert_hashed(&pool->index, slot, hash_of(pool, id));
    return slot;
}

void mempool_entry_free(struct mempool *pool, uint32_t slot)
{
    slot_index_remove(&pool->index, slot);
    pool->entries[slot] = (struct mempool_entry){.order = {.next = pool->free}};
    pool->free = slot;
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
    mempool_order_remove(pool, &pool->committed, slot);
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
    entry->received_ms = item->received_ms;
    entry->holders = 0;
    entry->sent = entry->repeated = 0;
    entry->n_offers = 0;
    entry->resent_ms = 0;
    mempool_order_append(pool, &pool->live, slot);
    wheel_insert(pool, slot);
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
        pool->first_unsent = entry->order.next;
    mempool_order_remove(pool, &pool->live, slot);
    wheel_remove(pool, slot);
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
