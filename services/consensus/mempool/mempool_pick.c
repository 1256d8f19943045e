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
    struct mempool_load load;
    struct hash *ids;
};

/* Parts of a block are counted in these. */
#define WHOLE 1024u

static const struct pick_round {
    uint32_t block_part; /* the round ends with the first bundle that would overfill it */
    uint32_t actor_part;
    bool is_first_free; /* an actor's first bundle may be larger than its part */
    bool is_for_renewals;
} rounds[] = {
    {WHOLE * 3 / 4, WHOLE / 4, true, false},      /* by age, and actors take turns */
    {WHOLE * 7 / 8, WHOLE * 5 / 16, false, true}, /* a lease must not run out in the queue */
    {WHOLE * 7 / 8, WHOLE / 4, true, false},
    {WHOLE * 15 / 16, 1, false, false}, /* an event or two do not wait behind larger bundles */
    {WHOLE, WHOLE / 64, false, false},  /* nor do some dozens */
    {WHOLE, WHOLE / 4, true, false},    /* the turns go on */
    {WHOLE, WHOLE, true, false},        /* nobody else needs what is left */
};

static struct mempool_load load_with(struct mempool_load load, const struct mempool_entry *entry)
{
    return (struct mempool_load){load.bundles + 1, load.bytes + entry->body->size,
                                 load.cost + entry->cost};
}

/* Rounded up: every part of a block holds a bundle. */
static uint64_t part_of(uint64_t whole, uint32_t part)
{
    return (whole * part + WHOLE - 1) / WHOLE;
}

static bool fits(struct mempool_load load, const struct mempool_budget *budget, uint32_t part)
{
    return load.bundles <= part_of(budget->bundles_max, part) &&
           load.bytes <= part_of(budget->bytes_max, part) &&
           load.cost <= part_of(budget->cost_max, part);
}

static bool is_candidate(const struct mempool *pool, const struct mempool_entry *entry,
                         const struct pick *pick)
{
    return entry->picked != pool->n_picks && !entry->is_config &&
           may_propose(pool, entry, pick->excluded, pick->budget->height) &&
           (entry->body->size > BUNDLE_BYTES_MAX ||
            fits((struct mempool_load){1, entry->body->size, 0}, pick->budget, WHOLE));
}

/* An actor that is passed over stays so for the round: its bundles keep their order. */
static bool has_turn(struct mempool_turn *turn, const struct mempool_entry *entry,
                     const struct pick *pick, const struct pick_round *round)
{
    bool is_free = round->is_first_free && turn->load.bundles == 0;
    bool needs_own_block =
        (entry->cost > pick->budget->cost_max || entry->body->size > pick->budget->bytes_max) &&
        pick->load.bundles > 0;

    if (needs_own_block ||
        (!is_free && !fits(load_with(turn->load, entry), pick->budget, round->actor_part)))
        turn->ended = round;
    return turn->ended != round;
}

/* The first bundle of a block may fill it, so the oldest of all is never passed over twice. */
static void run_round(struct mempool *pool, struct pick *pick, const struct pick_round *round)
{
    /* A renewal may depend on an earlier bundle of its key, so it passes none without need. */
    if (round->is_for_renewals &&
        fits((struct mempool_load){pool->n_live, pool->bytes, pool->cost}, pick->budget, WHOLE))
        return;
    for (uint32_t at = pool->live.first; at != SLOT_NONE; at = pool->entries[at].order.next) {
        struct mempool_entry *entry = &pool->entries[at];
        struct mempool_turn *turn = &pool->turns[entry->actor];
        if (turn->pick != pool->n_picks)
            *turn = (struct mempool_turn){.pick = pool->n_picks};
        if ((round->is_for_renewals && !entry->is_renewal) || !is_candidate(pool, entry, pick) ||
            !has_turn(turn, entry, pick, round))
            continue;
        if (pick->load.bundles > 0 &&
            !fits(load_with(pick->load, entry), pick->budget, round->block_part))
            return;
        pick->ids[pick->load.bundles] = entry->id;
        pick->load = load_with(pick->load, entry);
        turn->load = load_with(turn->load, entry);
        entry->picked = pool->n_picks;
        pool->had_large |=
            !fits(load_with((struct mempool_load){0}, entry), pick->budget, WHOLE / 2);
    }
}

uint32_t mempool_pick(struct mempool *pool, const struct mempool_chain *chain,
                      const struct mempool_budget *budget, struct hash *ret_ids)
{
    MUST(budget->bundles_max <= BLOCK_BUNDLES_MAX);
    struct pick pick = {.budget = budget, .excluded = chain_bits(pool, chain), .ids = ret_ids};

    pool->n_picks++;
    /* Outcomes are told at the end of a block, so small bundles get one between two large ones. */
    for (size_t i = 0; i < N_ELEMENTS(rounds) && pool->had_large; i++)
        if (!rounds[i].is_first_free)
            run_round(pool, &pick, &rounds[i]);
    pool->had_large = false;
    if (pick.load.bundles > 0)
        return pick.load.bundles;
    for (size_t i = 0; i < N_ELEMENTS(rounds) && pick.load.bundles < pool->n_live; i++)
        run_round(pool, &pick, &rounds[i]);
    return pick.load.bundles;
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
