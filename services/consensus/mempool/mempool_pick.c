#include "services/consensus/mempool/mempool_state.h"

#include "common/pure/base/must.h"
#include "common/pure/event/bundle.h"

/* Bits of those blocks of the chain that are marked. */
static uint64_t chain_bits(const struct mempool *pool, const struct mempool_chain *chain)
{
    uint64_t bits = 0;
    for (uint32_t i = 0; i < chain->n; i++) {
        uint32_t number = mempool_block_find(pool, &chain->blocks[i]);
        if (number < MEMPOOL_BLOCKS_MAX)
            bits |= UINT64_C(1) << number;
    }
    return bits;
}

static bool may_propose(const struct mempool *pool, const struct mempool_entry *entry,
                        uint64_t excluded, uint64_t height)
{
    return (entry->held & excluded) == 0 && !entry->is_committed && !entry->is_held_back &&
           bundle_may_stand_at(entry->expiry_height, height, pool->limits.expiry_heights_max);
}

static struct mempool_load load_with(struct mempool_load load, const struct mempool_entry *entry)
{
    return (struct mempool_load){load.bundles + 1, load.bytes + entry->body->size,
                                 load.cost + entry->cost};
}

static bool fits(struct mempool_load load, const struct mempool_budget *budget)
{
    return load.bundles <= budget->bundles_max && load.bytes <= budget->bytes_max &&
           load.cost <= budget->cost_max;
}

static bool fits_twice(struct mempool_load load, const struct mempool_budget *budget)
{
    return fits((struct mempool_load){2 * load.bundles, 2 * load.bytes, 2 * load.cost}, budget);
}

/* Keeps the rounding of weights and virtual times small. */
constexpr unsigned WEIGHT_OF_COST = 4096;

/* A bundle counts with the largest part that it takes of the budget's cost, bytes or bundles. */
static uint64_t weight_of(const struct mempool_entry *entry, const struct mempool_budget *budget)
{
    const uint64_t whole = budget->cost_max * WEIGHT_OF_COST;
    const uint64_t of_cost = (uint64_t)entry->cost * WEIGHT_OF_COST;
    const uint64_t of_bytes = whole * entry->body->size / budget->bytes_max;
    const uint64_t of_place = whole / budget->bundles_max;
    const uint64_t larger = of_cost > of_bytes ? of_cost : of_bytes;

    return larger > of_place ? larger : of_place;
}

static bool is_candidate(const struct mempool *pool, const struct mempool_entry *entry,
                         uint64_t excluded, const struct mempool_budget *budget)
{
    return !entry->is_config && may_propose(pool, entry, excluded, budget->height) &&
           (entry->body->size > BUNDLE_BYTES_MAX || entry->body->size <= budget->bytes_max);
}

static void note_oldest(struct mempool_turns *turns, const struct hash *id, uint32_t patience)
{
    if (hash_eq(&turns->oldest, id))
        return;
    turns->oldest = *id;
    turns->oldest_last_round = turns->queue.all.round + patience;
}

static enum fair_place place_of(const struct mempool_turns *turns, const struct hash *id)
{
    if (turns->queue.all.round > turns->oldest_last_round)
        return hash_eq(id, &turns->oldest) ? FAIR_OVERDUE : FAIR_IN_TURN;
    return hash_eq(id, &turns->reserved) ? FAIR_RESERVED : FAIR_IN_TURN;
}

/* Of each key, only the bundles that one block could hold are sorted, and one more. */
static void add_request(struct mempool *pool, uint32_t slot, const struct mempool_budget *budget)
{
    const struct mempool_entry *entry = &pool->entries[slot];
    struct mempool_turns *turns = &pool->turns;
    const enum mempool_lane lane = entry->is_renewal ? LANE_RENEWALS : LANE_OTHERS;
    struct key_turn *key = &turns->of_keys[entry->actor][lane];
    const bool is_first = key->account.round != turns->queue.all.round;

    if (is_first)
        key->load = (struct mempool_load){0};
    if (!fits(key->load, budget))
        return;
    key->load = load_with(key->load, entry);
    const struct fair_request request = {
        .key = &key->account,
        .tenant = is_first ? &turns->of_tenants[entry->tenant][lane] : key->account.parent,
        .weight = weight_of(entry, budget),
        .place = is_first ? place_of(turns, &entry->id) : FAIR_IN_TURN,
        .slot = slot,
    };
    fair_queue_add(&turns->queue, request);
}

static void add_requests(struct mempool *pool, uint64_t excluded,
                         const struct mempool_budget *budget)
{
    for (uint32_t at = pool->live; at != SLOT_NONE; at = mempool_next_live(pool, at)) {
        if (!is_candidate(pool, &pool->entries[at], excluded, budget))
            continue;
        if (pool->turns.queue.n == 0)
            note_oldest(&pool->turns, &pool->entries[at].id, budget->patience);
        add_request(pool, at, budget);
    }
}

/* A trickle of small bundles is always ahead of a large one, and would keep it out of every block.
 * So a bundle that leaves a block half empty reserves the next. */
static void take_in_turn(struct mempool *pool, const struct mempool_budget *budget,
                         const struct mempool_filter *filter)
{
    struct mempool_turns *turns = &pool->turns;
    struct mempool_load load = {0};

    turns->reserved = (struct hash){{0}};
    for (uint32_t i = 0; i < turns->queue.n; i++) {
        struct fair_request *request = turns->queue.sorted[i];
        const struct mempool_entry *entry = &pool->entries[request->slot];
        const struct hash id = entry->id;
        if (filter != nullptr && filter->drops(filter->context, &id))
            continue;
        if (load.bundles > 0 && !fits(load_with(load, entry), budget)) {
            if (fits_twice(load, budget))
                turns->reserved = id;
            return;
        }
        load = load_with(load, entry);
        request->is_taken = true;
    }
}

uint32_t mempool_pick(struct mempool *pool, const struct mempool_chain *chain,
                      const struct mempool_budget *budget, const struct mempool_filter *filter,
                      struct hash *ret_ids)
{
    struct fair_queue *queue = &pool->turns.queue;
    uint32_t n = 0;

    MUST(budget->bundles_max <= BLOCK_BUNDLES_MAX);
    if (budget->bundles_max == 0)
        return 0;
    do {
        fair_queue_begin(queue);
        add_requests(pool, chain_bits(pool, chain), budget);
        fair_queue_sort(queue);
        take_in_turn(pool, budget, filter);
        fair_queue_end(queue);
        for (uint32_t i = 0; i < queue->n; i++)
            if (queue->requests[i].is_taken)
                ret_ids[n++] = pool->entries[queue->requests[i].slot].id;
    } while (n == 0 &&
             queue->n > 0); /* the filter has dropped all, and more may wait behind them */
    return n;
}

/* Does the chain hold everything that is here? A quick answer for the usual case: where no
 * two blocks list the same bundle, what they hold may simply be summed up. */
static bool holds_all(const struct mempool *pool, uint64_t bits)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < MEMPOOL_BLOCKS_MAX; i++)
        if ((bits >> i & 1) != 0)
            n += pool->blocks[i].n_live;
    return pool->n_shared == 0 && n == pool->n_live;
}

/* The first at or after `at` that may be proposed, of those that change the validators or of the
 * others. */
static uint32_t next_pending(const struct mempool *pool, uint32_t at, uint64_t excluded,
                             bool is_config)
{
    while (at != SLOT_NONE && (pool->entries[at].is_config != is_config ||
                               !may_propose(pool, &pool->entries[at], excluded, pool->height + 1)))
        at = mempool_next_live(pool, at);
    return at;
}

static void look_config(const struct mempool *pool, uint64_t excluded,
                        struct mempool_pending *pending)
{
    uint32_t at = pool->n_config > 0 ? next_pending(pool, pool->live, excluded, true) : SLOT_NONE;

    if (at == SLOT_NONE)
        return;
    pending->has_config = true;
    pending->config = pool->entries[at].id;
    pending->config_ms = pool->entries[at].received_ms;
}

void mempool_look_pending(const struct mempool *pool, const struct mempool_chain *chain,
                          struct mempool_pending *ret_pending)
{
    *ret_pending = (struct mempool_pending){0};
    uint64_t bits = chain_bits(pool, chain);
    if (holds_all(pool, bits))
        return;

    look_config(pool, bits, ret_pending);
    uint32_t at = next_pending(pool, pool->live, bits, false);
    if (at == SLOT_NONE)
        return;
    const struct mempool_entry *oldest = &pool->entries[at];
    ret_pending->any = true;
    ret_pending->oldest = oldest->id;
    ret_pending->oldest_ms = oldest->ready_ms;
    ret_pending->resent_ms = oldest->resent_ms;
}

uint32_t mempool_n_missing(const struct mempool *pool, const struct hash *block)
{
    uint32_t number = mempool_block_find(pool, block);
    if (number == MEMPOOL_BLOCKS_MAX)
        return 0;
    return pool->blocks[number].n - pool->blocks[number].n_live;
}

uint32_t mempool_missing(const struct mempool *pool, const struct hash *block, struct hash *ret_ids,
                         uint32_t max)
{
    uint32_t number = mempool_block_find(pool, block);
    if (number == MEMPOOL_BLOCKS_MAX)
        return 0;
    const uint32_t *listed = &pool->listed[number * BLOCK_BUNDLES_MAX];
    uint32_t n = 0;
    for (uint32_t i = 0; i < pool->blocks[number].n && n < max; i++) {
        const struct mempool_entry *entry = &pool->entries[listed[i]];
        if (entry->state != ENTRY_LIVE)
            ret_ids[n++] = entry->id;
    }
    return n;
}
