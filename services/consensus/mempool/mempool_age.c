#include "services/consensus/mempool/mempool_state.h"

/* False: it was committed, so nobody has to be told that it expired. */
static bool expire_entry(struct mempool *pool, uint32_t slot, struct mempool_item *ret_gone)
{
    const struct mempool_entry *entry = &pool->entries[slot];
    if (entry->is_committed) {
        mempool_remember(pool, slot);
        return false;
    }
    *ret_gone = (struct mempool_item){
        .id = entry->id,
        .origin = pool->origins.list[entry->origin].key,
        .is_from_peer = entry->is_from_peer,
        .actor = pool->actors.list[entry->actor].key,
        .nonce = entry->nonce,
        .cost = entry->cost,
        .expiry_height = entry->expiry_height,
        .received_ms = entry->received_ms,
    };
    mempool_entry_empty(pool, slot);
    mempool_entry_want(pool, slot);
    return true;
}

uint32_t mempool_expire(struct mempool *pool, uint64_t height, struct mempool_item *ret_gone,
                        uint32_t max)
{
    if (height > pool->height)
        pool->height = height;
    /* One turn of the wheel meets everything in it. */
    if (pool->height - pool->wheel_at > WHEEL_BUCKETS)
        pool->wheel_at = pool->height - WHEEL_BUCKETS;

    uint32_t n = 0;
    while (pool->wheel_at < pool->height) {
        uint32_t *first = &pool->wheel[(pool->wheel_at + 1) % WHEEL_BUCKETS];
        while (*first != SLOT_NONE && n < max)
            n += expire_entry(pool, *first, &ret_gone[n]);
        if (*first != SLOT_NONE)
            break;
        pool->wheel_at++;
    }
    return n;
}

/* A round over the waiting bundles begins anew some time after the oldest was last offered:
 * an offer may be lost like everything else. */
static void begin_round(struct mempool *pool, uint64_t gap_ms, uint64_t now_ms)
{
    if (pool->live == SLOT_NONE)
        return;
    const struct mempool_entry *oldest = &pool->entries[pool->live];
    if (oldest->n_offers > 0 && now_ms >= oldest->resent_ms + (gap_ms << (oldest->n_offers - 1)))
        pool->first_unsent = pool->live;
}

static bool take_place(struct mempool *pool, const struct mempool_entry *entry)
{
    if (pool->offered.bundles >= pool->limits.offered_bundles_max ||
        pool->offered.bytes >= pool->limits.offered_bytes_max)
        return false;
    pool->offered.bundles++;
    pool->offered.bytes += entry->body->size;
    return true;
}

uint32_t mempool_resend(struct mempool *pool, uint64_t before_ms, uint64_t now_ms,
                        struct hash *ret_ids, uint32_t max)
{
    uint32_t n = 0;

    begin_round(pool, now_ms - before_ms, now_ms);
    while (n < max && pool->first_unsent != SLOT_NONE) {
        struct mempool_entry *entry = &pool->entries[pool->first_unsent];
        if (entry->received_ms > before_ms || entry->resent_ms > before_ms)
            break;
        if (entry->n_offers == 0 && !take_place(pool, entry))
            break;
        entry->resent_ms = now_ms;
        entry->repeated = 0;
        if (entry->n_offers <= MEMPOOL_OFFER_DOUBLINGS)
            entry->n_offers++;
        ret_ids[n++] = entry->id;
        pool->first_unsent = mempool_next_live(pool, pool->first_unsent);
    }
    return n;
}
