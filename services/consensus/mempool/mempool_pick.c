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
    return (entry->held & excluded) == 0 && !entry->is_committed &&
           bundle_may_stand_at(entry->expiry_height, height, pool->limits.expiry_heights_max);
}

struct pick {
    const struct mempool_budget *budget;
    uint64_t excluded;
    uint64_t bytes, cost;
    uint32_t n;
    struct hash *ids;
};

/* Of a block, for each actor before the others had their turn. */
#define TURN_PART 4u

/* An actor's first bundle always has its turn, so the oldest of all is never passed over. */
static bool has_turn(struct mempool *pool, const struct mempool_entry *entry,
                     const struct mempool_budget *budget)
{
    struct mempool_turn *turn = &pool->turns[entry->actor];

    if (turn->pick != pool->n_picks)
        *turn = (struct mempool_turn){.pick = pool->n_picks};
    else if (turn->bytes + entry->body->size > budget->bytes_max / TURN_PART ||
             turn->cost + entry->cost > budget->cost_max / TURN_PART)
        turn->is_over = true;
    turn->bytes += entry->body->size;
    turn->cost += entry->cost;
    return !turn->is_over;
}

static bool is_candidate(const struct mempool *pool, const struct mempool_entry *entry,
                         const struct pick *pick)
{
    return entry->picked != pool->n_picks && !entry->is_config &&
           may_propose(pool, entry, pick->excluded, pick->budget->height) &&
           entry->body->size <= pick->budget->bytes_max && entry->cost <= pick->budget->cost_max;
}

static void pick_round(struct mempool *pool, struct pick *pick, bool in_turn)
{
    const struct mempool_budget *budget = pick->budget;
    uint32_t at = pool->live.first;

    for (; at != SLOT_NONE && pick->n < budget->bundles_max; at = pool->entries[at].order.next) {
        struct mempool_entry *entry = &pool->entries[at];
        if (!is_candidate(pool, entry, pick) || (in_turn && !has_turn(pool, entry, budget)))
            continue;
        if (pick->bytes + entry->body->size > budget->bytes_max ||
            pick->cost + entry->cost > budget->cost_max)
            break;
        pick->bytes += entry->body->size;
        pick->cost += entry->cost;
        pick->ids[pick->n++] = entry->id;
        entry->picked = pool->n_picks;
    }
}

uint32_t mempool_pick(struct mempool *pool, const struct mempool_chain *chain,
                      const struct mempool_budget *budget, struct hash *ret_ids)
{
    MUST(budget->bundles_max <= BLOCK_BUNDLES_MAX);
    struct pick pick = {.budget = budget, .excluded = chain_bits(pool, chain), .ids = ret_ids};

    pool->n_picks++;
    pick_round(pool, &pick, true);
    pick_round(pool, &pick, false);
    return pick.n;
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
        at = pool->entries[at].order.next;
    return at;
}

static void look_config(const struct mempool *pool, uint64_t excluded,
                        struct mempool_pending *pending)
{
    uint32_t at =
        pool->n_config > 0 ? next_pending(pool, pool->live.first, excluded, true) : SLOT_NONE;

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
    uint32_t at = next_pending(pool, pool->live.first, bits, false);
    if (at == SLOT_NONE)
        return;
    const struct mempool_entry *oldest = &pool->entries[at];
    ret_pending->any = true;
    ret_pending->oldest = oldest->id;
    ret_pending->oldest_ms = oldest->received_ms;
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
