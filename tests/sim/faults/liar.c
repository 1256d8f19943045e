/* What liars let pass, sign and send. */
#include "tests/sim/faults/liar.h"

#include "common/pure/base/must.h"
#include "tests/sim/faults/falsify.h"
#include "tests/sim/world/world.h"

#include <inttypes.h>

/* Enough to fill any window of open blocks, and not so many that a run takes long. */
constexpr unsigned HURRIED_BLOCKS = 60;

const char *lie_name(enum lie lie)
{
    static const char *const names[] = {
        [LIE_MUTE] = "mute leader",          [LIE_DRIP] = "dripping leader",
        [LIE_WITHHOLD] = "votes withheld",   [LIE_CENSOR] = "self-handing leader",
        [LIE_NO_BODIES] = "bodies withheld", [LIE_CRUMBS] = "one request a block",
        [LIE_AHEAD] = "votes ahead",         [LIE_GREED] = "greed for the lead",
        [LIE_RENEW] = "any block renewed",   [LIE_BALLOTS] = "votes for all",
        [LIE_TIMEOUTS] = "timeouts at will", [LIE_RANGE] = "lying sync",
        [LIE_MUTATE] = "changed statement",  [LIE_SPLIT] = "split proposal",
        [LIE_FIRST] = "two first blocks",    [LIE_USURP] = "not the leader",
        [LIE_STALE_QC] = "stale justify",    [LIE_PARENT] = "other parent",
        [LIE_PREV_STATE] = "wrong state",    [LIE_TIME] = "time jump",
        [LIE_HANDOFF] = "handoff to self",   [LIE_JUMP] = "handoff jump",
        [LIE_FIELD] = "changed field",       [LIE_BODY] = "hidden bundle",
        [LIE_REPEAT] = "bundle repeated",    [LIE_CONFIG] = "false set",
    };
    return names[lie];
}

static bool tells(const struct host *liar, enum lie lie)
{
    return (liar->lies >> lie & 1) != 0;
}

uint32_t liar_draw(struct rng *rng)
{
    /* One or two lies go further than many, most of which get in each other's way. */
    uint32_t lies = 1u << rng_below(rng, LIES_END) | 1u << rng_below(rng, LIES_END);

    if (rng_chance(rng, 300))
        lies |= (uint32_t)rng_next(rng) & ((1u << LIES_END) - 1);
    return lies;
}

/* Of its own chance, so that it is the same liar in whatever company. */
static void draw_habits(const struct world *world, struct host *liar)
{
    struct rng rng = {.state = world->seed ^ UINT64_C(0x11a5) ^ liar->key};

    liar->n_hurried = rng_chance(&rng, 500) ? HURRIED_BLOCKS : 0;
    /* Always the same distance: what it displaces, it displaces every time. */
    liar->ahead = (struct rank){0, 0, 0};
    if (rng_chance(&rng, 700))
        liar->ahead.seq = rng_between(&rng, 1, 8);
    else
        liar->ahead.term = rng_between(&rng, 1, 4);
}

void liar_born(struct world *world, struct host *liar, uint32_t lies)
{
    liar->lies = lies;
    for (int lie = 0; lie < LIES_END; lie++)
        if (tells(liar, (enum lie)lie))
            world_say(world, liar->index, "is a liar: %s", lie_name((enum lie)lie));
    liar->friends = rng_next(&world->rng);
    liar->audience = UINT64_MAX;
    draw_habits(world, liar);
    if (tells(liar, LIE_AHEAD))
        world_say(world, liar->index, "votes %" PRIu64 " terms, %" PRIu64 " blocks ahead",
                  liar->ahead.term, liar->ahead.seq);
}

static void send_to(struct world *world, const struct host *liar, uint64_t audience,
                    const struct message *message)
{
    world->net.audience = audience;
    net_send(world, liar->index, TO_ALL, message);
    world->net.audience = UINT64_MAX;
}

static struct sig sign(const struct world *world, const struct host *liar, const uint8_t *statement,
                       size_t size)
{
    return host_sign(world, liar, span_of(statement, size));
}

static void vote_for(struct world *world, const struct host *liar, uint32_t index,
                     uint64_t audience)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    const struct pool_block *block = &world->pool.blocks[index];
    const struct wire_header *header = &block->proposal.header;
    struct message vote = {.kind = MESSAGE_VOTE};
    struct message commit = {.kind = MESSAGE_COMMIT_VOTE};

    vote.vote.rank = commit.commit_vote.rank = header->rank;
    vote.vote.block = commit.commit_vote.block = block->proposal.id;
    vote.vote.voter = commit.commit_vote.voter = index_of(world, header->rank.epoch, liar->key);
    vote.vote.parent = header->parent;
    vote.vote.parent_rank = block->proposal.justify.rank;
    size_t size = statement_vote(&world->set.chain, &vote.vote, statement);
    vote.vote.signature = sign(world, liar, statement, size);
    send_to(world, liar, audience, &vote);
    if (tells(liar, LIE_AHEAD))
        return;
    size = statement_commit_vote(&world->set.chain, &commit.commit_vote, statement);
    commit.commit_vote.signature = sign(world, liar, statement, size);
    send_to(world, liar, audience, &commit);
}

static void vote_for_any(struct world *world, const struct host *liar)
{
    uint32_t n = world->pool.n_blocks;
    uint32_t block = n - 1 - rng_below(&world->rng, n < 6 ? n : 6);

    if (block != 0)
        vote_for(world, liar, block,
                 rng_chance(&world->rng, 500) ? UINT64_MAX : rng_next(&world->rng));
}

static void time_out_of_any(struct world *world, const struct host *liar)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    struct message message = {.kind = MESSAGE_TIMEOUT};
    struct wire_timeout *timeout = &message.timeout.timeout;
    const struct pool *pool = &world->pool;
    uint64_t cur = world->checkers.term[liar->index].term;

    if (pool->n_qcs == 0)
        return;
    message.timeout.high_qc = &pool->qcs[rng_below(&world->rng, pool->n_qcs)];
    timeout->epoch = epoch_of(liar);
    timeout->term = liar_moves(&world->rng, cur);
    timeout->high = message.timeout.high_qc->rank;
    timeout->voter = index_of(world, timeout->epoch, liar->key);
    size_t size = statement_timeout(&world->set.chain, timeout, statement);
    timeout->signature = sign(world, liar, statement, size);
    send_to(world, liar, rng_chance(&world->rng, 500) ? UINT64_MAX : rng_next(&world->rng),
            &message);
}

/* What opened the term, nullptr: nobody has shown it. */
static const struct entry *entry_of(const struct world *world, struct term term)
{
    const struct pool *pool = &world->pool;

    for (uint32_t i = pool->n_entries; i > 0; i--) {
        const struct entry *entry = &pool->entries[i - 1];
        struct term before =
            entry->kind == ENTRY_TC ? entry->tc.term : rank_term(entry->handoff_qc.rank);
        if (before.epoch == term.epoch && before.term + 1 == term.term)
            return entry;
    }
    return nullptr;
}

/* RENEW: all sign again what the leader signs first. Here that is an old block, perhaps one below
 * what somebody has seen committed. */
static void renew_any(struct world *world, const struct host *liar)
{
    struct message entry = {.kind = MESSAGE_ENTRY};
    struct message vote = {.kind = MESSAGE_VOTE};
    uint8_t statement[STATEMENT_BYTES_MAX];
    struct term term = world->checkers.term[liar->index];
    uint32_t n = world->pool.n_qcs < 6 ? world->pool.n_qcs : 6;

    entry.entry = entry_of(world, term);
    if (entry.entry == nullptr || n == 0)
        return;
    const struct qc *old = &world->pool.qcs[world->pool.n_qcs - 1 - rng_below(&world->rng, n)];
    uint32_t block = pool_find_block(&world->pool, &old->block);
    vote.vote.rank = (struct rank){term.epoch, term.term, 1};
    vote.vote.block = vote.vote.parent = old->block;
    vote.vote.parent_rank = world->pool.blocks[block].proposal.header.rank;
    vote.vote.voter = index_of(world, term.epoch, liar->key);
    size_t size = statement_vote(&world->set.chain, &vote.vote, statement);
    vote.vote.signature = sign(world, liar, statement, size);
    send_to(world, liar, UINT64_MAX, &entry);
    send_to(world, liar, UINT64_MAX, &vote);
}

/* A leader that proposes nothing is there all the same, even when its own core has given the term
 * up. */
static void beat(struct world *world, const struct host *liar)
{
    struct message message = {.kind = MESSAGE_HEARTBEAT};
    struct core_view view;

    core_snapshot(liar->core, &view);
    message.heartbeat.reply = HEARTBEAT_LEADER;
    message.heartbeat.epoch = view.term.epoch;
    message.heartbeat.term = view.term.term;
    message.heartbeat.high = view.high_qc;
    message.heartbeat.committed = view.committed.rank;
    message.heartbeat.committed_height = view.committed.height;
    if (view.is_leader)
        send_to(world, liar, UINT64_MAX, &message);
}

static void ask_for_lead(struct world *world, const struct host *liar)
{
    struct message message = {.kind = MESSAGE_TRANSFER};

    message.transfer.epoch = epoch_of(liar);
    message.transfer.term = world->checkers.term[liar->index].term;
    message.transfer.to = index_of(world, message.transfer.epoch, liar->key);
    send_to(world, liar, UINT64_MAX, &message);
}

/* Its newest blocks under a proof that belongs to another. */
static void offer_range(struct world *world, const struct host *liar)
{
    const struct pool *pool = &world->pool;
    struct message message = {.kind = MESSAGE_RANGE};
    uint32_t proven = rng_below(&world->rng, pool->n_blocks);

    message.range.last = pool->n_blocks - 1;
    while (proven > 0 && !pool->blocks[proven].has_proof)
        proven--;
    if (proven == 0)
        return;
    message.range.proven = proven;
    message.range.from_height = 1;
    send_to(world, liar, UINT64_MAX, &message);
}

/* The others in the plot vote for it, too. */
static void support(struct world *world, uint32_t block, uint64_t audience)
{
    for (uint32_t i = 0; i < world->n_validators; i++)
        if ((world->liar_keys >> i & 1) != 0 && world->hosts[i].is_up)
            vote_for(world, &world->hosts[i], block, audience);
}

static void tell_proposal(struct world *world, struct host *liar, enum lie lie, uint32_t own)
{
    uint64_t audience = rng_chance(&world->rng, 500) ? UINT64_MAX : rng_next(&world->rng);
    uint32_t block;

    forge(world, liar, lie, own, &block);
    if (block == NO_BLOCK)
        return;
    world->stats->lies[lie]++;
    world_trace(world, liar->index, "lies", (uint64_t)lie);
    world_say(world, liar->index, "lies: %s", lie_name(lie));
    /* Nobody is told both, or everybody is. */
    if (own != NO_BLOCK && rng_chance(&world->rng, 700))
        liar->audience = ~audience;
    struct message message = {.kind = MESSAGE_PROPOSAL, .block = block};
    if (lie == LIE_BODY && rng_chance(&world->rng, 500)) {
        struct message body = {.kind = MESSAGE_BUNDLES};
        body.requests = world->pool.blocks[block].requests;
        send_to(world, liar, UINT64_C(1) << rng_below(&world->rng, world->n_hosts), &body);
    }
    send_to(world, liar, audience, &message);
    support(world, block, audience);
}

/* Instead of what its core proposes. */
static void tell_censored(struct world *world, struct host *liar, uint32_t own)
{
    struct message message = {.kind = MESSAGE_PROPOSAL};

    forge(world, liar, LIE_CENSOR, own, &message.block);
    if (message.block == NO_BLOCK)
        return;
    world->stats->lies[LIE_CENSOR]++;
    liar->audience = UINT64_MAX;
    net_send(world, liar->index, TO_ALL, &message);
    liar->n_hurried -= liar->n_hurried > 0 ? 1 : 0;
    vote_for(world, liar, message.block, UINT64_MAX);
    liar->audience = 0;
}

static void tell(struct world *world, struct host *liar, enum lie lie, uint32_t own)
{
    switch (lie) {
    case LIE_MUTE:
        beat(world, liar);
        break;
    case LIE_DRIP:
    case LIE_WITHHOLD:
    case LIE_CENSOR:
    case LIE_NO_BODIES:
    case LIE_CRUMBS:
    case LIE_AHEAD:
    case LIE_MUTATE:
        return;
    case LIE_BALLOTS:
        vote_for_any(world, liar);
        break;
    case LIE_RENEW:
        renew_any(world, liar);
        break;
    case LIE_GREED:
        ask_for_lead(world, liar);
        break;
    case LIE_TIMEOUTS:
        time_out_of_any(world, liar);
        break;
    case LIE_RANGE:
        offer_range(world, liar);
        break;
    case LIE_SPLIT:
    case LIE_FIRST:
    case LIE_USURP:
    case LIE_STALE_QC:
    case LIE_PARENT:
    case LIE_PREV_STATE:
    case LIE_TIME:
    case LIE_HANDOFF:
    case LIE_JUMP:
    case LIE_FIELD:
    case LIE_BODY:
    case LIE_REPEAT:
    case LIE_CONFIG:
        tell_proposal(world, liar, lie, own);
        return;
    case LIES_END:
        MUST(false);
    }
    world->stats->lies[lie]++;
}

static enum lie pick_lie(struct world *world, const struct host *liar)
{
    uint32_t skip = rng_below(&world->rng, (uint32_t)__builtin_popcount(liar->lies));
    uint32_t left = liar->lies;

    for (; skip > 0; skip--)
        left &= left - 1;
    return (enum lie)__builtin_ctz(left);
}

bool liar_is_active(const struct world *world, const struct host *liar)
{
    return liar->is_up && !world->checkers.has_failed && liar->lies != 0 &&
           (!world->is_healed || world_has(world, FAULT_ENDLESS_LIES));
}

void liar_strike(struct world *world)
{
    for (uint32_t i = 0; i < world->n_validators; i++) {
        struct host *liar = &world->hosts[i];
        if ((world->liar_keys >> i & 1) != 0 && liar_is_active(world, liar))
            tell(world, liar, pick_lie(world, liar), NO_BLOCK);
    }
}

/* Hands its term to itself, and lets that one pass in silence. */
static void prepare_jump(struct world *world, struct host *liar, uint32_t own)
{
    if (world->pool.blocks[own].proposal.entry.kind == ENTRY_HANDOFF)
        liar->audience = 0;
    else
        tell(world, liar, LIE_HANDOFF, own);
}

void liar_proposes(struct world *world, struct host *liar, uint32_t block)
{
    liar->audience = UINT64_MAX;
    if (tells(liar, LIE_CENSOR) && !world->checkers.has_failed)
        tell_censored(world, liar, block);
    else if (tells(liar, LIE_JUMP) && liar_is_active(world, liar))
        prepare_jump(world, liar, block);
    else if (liar_is_active(world, liar))
        tell(world, liar, pick_lie(world, liar), block);
}

void liar_enters(struct world *world, struct host *liar)
{
    if (!liar_is_active(world, liar))
        return;
    tell(world, liar, pick_lie(world, liar), NO_BLOCK);
    if (tells(liar, LIE_JUMP))
        tell(world, liar, LIE_JUMP, NO_BLOCK);
    if (tells(liar, LIE_RENEW))
        tell(world, liar, LIE_RENEW, NO_BLOCK);
    if (tells(liar, LIE_GREED))
        tell(world, liar, LIE_GREED, NO_BLOCK);
}
