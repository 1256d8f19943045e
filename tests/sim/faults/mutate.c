/* Statements with a field changed before they are signed: the signature is good, what is said is
 * not what the rules allow. */
#include "tests/sim/faults/liar.h"
#include "tests/sim/world/world.h"

#define CHANGE_PER_MILLE 250u

uint64_t liar_moves(struct rng *rng, uint64_t number)
{
    uint64_t by = 1;

    if (rng_chance(rng, 30))
        return rng_next(rng);
    while (by < 1000000 && rng_chance(rng, 700))
        by += 1 + rng_below(rng, (uint32_t)by);
    return rng_chance(rng, 250) ? number - by : number + by;
}

static struct rank moved_rank(struct rng *rng, struct rank rank)
{
    if (rng_chance(rng, 500))
        rank.seq = liar_moves(rng, rank.seq);
    else
        rank.term = liar_moves(rng, rank.term);
    return rank;
}

static struct hash any_block(struct world *world)
{
    const struct pool *pool = &world->pool;
    uint32_t n = pool->n_blocks < 8 ? pool->n_blocks : 8;

    return pool->blocks[pool->n_blocks - 1 - rng_below(&world->rng, n)].proposal.id;
}

static struct sig sign(const struct world *world, const struct host *liar, const uint8_t *statement,
                       size_t size)
{
    return host_sign(world, liar, span_of(statement, size));
}

static void sign_vote(const struct world *world, const struct host *liar, struct wire_vote *vote)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_vote(&world->set.chain, vote, statement);

    vote->signature = sign(world, liar, statement, size);
}

static void sign_commit_vote(const struct world *world, const struct host *liar,
                             struct wire_commit_vote *vote)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_commit_vote(&world->set.chain, vote, statement);

    vote->signature = sign(world, liar, statement, size);
}

static void change_vote(struct world *world, const struct host *liar, struct wire_vote *vote)
{
    struct rng *rng = &world->rng;

    switch (rng_below(rng, 4)) {
    case 0:
        vote->rank = moved_rank(rng, vote->rank);
        break;
    case 1:
        vote->block = any_block(world);
        break;
    case 2:
        vote->parent = any_block(world);
        break;
    case 3:
        vote->parent_rank = moved_rank(rng, vote->parent_rank);
        break;
    }
    sign_vote(world, liar, vote);
}

static void change_commit_vote(struct world *world, const struct host *liar,
                               struct wire_commit_vote *vote)
{
    if (rng_chance(&world->rng, 500))
        vote->rank = moved_rank(&world->rng, vote->rank);
    else
        vote->block = any_block(world);
    sign_commit_vote(world, liar, vote);
}

static void change_timeout(struct world *world, const struct host *liar, struct message *message)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    struct wire_timeout *timeout = &message->timeout.timeout;
    const struct pool *pool = &world->pool;

    if (pool->n_qcs == 0 || rng_chance(&world->rng, 500))
        timeout->term = liar_moves(&world->rng, timeout->term);
    else
        message->timeout.high_qc = &pool->qcs[rng_below(&world->rng, pool->n_qcs)];
    timeout->high = message->timeout.high_qc->rank;
    size_t size = statement_timeout(&world->set.chain, timeout, statement);
    timeout->signature = sign(world, liar, statement, size);
}

static void change_checkpoint(struct world *world, const struct host *liar,
                              struct wire_checkpoint *checkpoint)
{
    uint8_t statement[STATEMENT_BYTES_MAX];

    if (rng_chance(&world->rng, 500))
        checkpoint->height = liar_moves(&world->rng, checkpoint->height);
    else if (rng_chance(&world->rng, 500))
        checkpoint->block = any_block(world);
    else
        checkpoint->state_root.b[0] ^= 1;
    size_t size = statement_checkpoint(&world->set.chain, checkpoint, statement);
    checkpoint->signature = sign(world, liar, statement, size);
}

/* Nobody signs a heartbeat, but nobody else can send one for the liar either. */
static void change_heartbeat(struct world *world, struct wire_heartbeat *beat)
{
    struct rng *rng = &world->rng;

    switch (rng_below(rng, 6)) {
    case 0:
        beat->term = liar_moves(rng, beat->term);
        break;
    case 1:
        beat->high = moved_rank(rng, beat->high);
        break;
    case 2:
        beat->committed = moved_rank(rng, beat->committed);
        break;
    case 3:
        beat->committed_height = liar_moves(rng, beat->committed_height);
        break;
    case 4:
        beat->timed_out = liar_moves(rng, beat->timed_out);
        break;
    case 5:
        beat->reply = rng_below(rng, 4);
        break;
    }
}

static struct rank rank_ahead(const struct host *liar, struct rank rank)
{
    rank.term += liar->ahead.term;
    rank.seq += liar->ahead.seq;
    return rank;
}

/* A vote and commit votes, each for a rank further ahead: together they are there before and after
 * the honest ones. */
void liar_votes_ahead(struct world *world, const struct host *liar, const struct message *heard)
{
    struct message vote = {.kind = MESSAGE_VOTE};
    struct message commit = {.kind = MESSAGE_COMMIT_VOTE};
    uint32_t voter = index_of(world, epoch_of(liar), liar->key);
    bool is_commit = heard->kind == MESSAGE_COMMIT_VOTE;

    /* Liars that answered one another would never end. */
    if ((heard->kind != MESSAGE_VOTE && !is_commit) || !liar_is_active(world, liar) ||
        voter == VALIDATOR_NONE || world_is_faulty(world, world->hosts[heard->from].key))
        return;
    vote.vote.rank = is_commit ? heard->commit_vote.rank : heard->vote.rank;
    vote.vote.block = commit.commit_vote.block =
        is_commit ? heard->commit_vote.block : heard->vote.block;
    vote.vote.voter = commit.commit_vote.voter = voter;
    commit.commit_vote.rank = vote.vote.rank;
    vote.vote.rank = rank_ahead(liar, vote.vote.rank);
    sign_vote(world, liar, &vote.vote);
    world->stats->lies[LIE_AHEAD]++;
    world->net.audience = ~(UINT64_C(1) << liar->index % 64);
    net_send(world, liar->index, TO_ALL, &vote);
    for (int i = 0; i < 3; i++) {
        commit.commit_vote.rank = rank_ahead(liar, commit.commit_vote.rank);
        sign_commit_vote(world, liar, &commit.commit_vote);
        net_send(world, liar->index, TO_ALL, &commit);
    }
    world->net.audience = UINT64_MAX;
}

void liar_mutates(struct world *world, const struct host *liar, struct message *message)
{
    if (!liar_is_active(world, liar) || !rng_chance(&world->rng, CHANGE_PER_MILLE))
        return;
    switch (message->kind) {
    case MESSAGE_VOTE:
        change_vote(world, liar, &message->vote);
        break;
    case MESSAGE_COMMIT_VOTE:
        change_commit_vote(world, liar, &message->commit_vote);
        break;
    case MESSAGE_TIMEOUT:
        change_timeout(world, liar, message);
        break;
    case MESSAGE_CHECKPOINT:
        change_checkpoint(world, liar, &message->checkpoint);
        break;
    case MESSAGE_HEARTBEAT:
        change_heartbeat(world, &message->heartbeat);
        break;
    case MESSAGE_RANK_ANSWER:
        message->rank_answer.has_vote = message->rank_answer.has_commit_vote = false;
        message->rank_answer.has_timeout = false;
        break;
    case MESSAGE_TRANSFER:
        message->transfer.to = rng_below(&world->rng, world->n_validators + 1);
        break;
    case MESSAGE_PROPOSAL: /* forge.c changes those */
    case MESSAGE_QC:
    case MESSAGE_CC:
    case MESSAGE_ENTRY:
    case MESSAGE_RANK_QUERY:
    case MESSAGE_EPOCH_PROOF:
    case MESSAGE_BUNDLES:
    case MESSAGE_BUNDLE_REQUEST:
    case MESSAGE_BLOCK_REQUEST:
    case MESSAGE_RANGE_REQUEST:
    case MESSAGE_RANGE:
    case MESSAGES_END:
        return;
    }
    world->stats->lies[LIE_MUTATE]++;
}
