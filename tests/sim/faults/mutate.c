/* Statements with a field changed before they are signed: the signature is good, what is said is
 * not what the rules allow. */
#include "tests/sim/faults/liar.h"
#include "tests/sim/faults/falsify.h"
#include "tests/sim/world/world.h"

constexpr unsigned CHANGE_PER_MILLE = 250;

static struct hash any_block(void *context)
{
    struct world *world = context;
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

static void sign_checkpoint(const struct world *world, const struct host *liar,
                            struct wire_checkpoint *checkpoint)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_checkpoint(&world->set.chain, checkpoint, statement);
    checkpoint->signature = sign(world, liar, statement, size);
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
    const struct falsifier falsifier = {&world->rng, any_block, world};

    if (!liar_is_active(world, liar) || !rng_chance(&world->rng, CHANGE_PER_MILLE))
        return;
    switch (message->kind) {
    case MESSAGE_VOTE:
        falsify_vote(&falsifier, &message->vote);
        sign_vote(world, liar, &message->vote);
        break;
    case MESSAGE_COMMIT_VOTE:
        falsify_commit_vote(&falsifier, &message->commit_vote);
        sign_commit_vote(world, liar, &message->commit_vote);
        break;
    case MESSAGE_TIMEOUT:
        change_timeout(world, liar, message);
        break;
    case MESSAGE_CHECKPOINT:
        falsify_checkpoint(&falsifier, &message->checkpoint);
        sign_checkpoint(world, liar, &message->checkpoint);
        break;
    case MESSAGE_HEARTBEAT:
        falsify_heartbeat(&world->rng, &message->heartbeat);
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
