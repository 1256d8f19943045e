#include "tests/sim/faults/falsify.h"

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

void falsify_vote(const struct falsifier *by, struct wire_vote *vote)
{
    switch (rng_below(by->rng, 4)) {
    case 0:
        vote->rank = moved_rank(by->rng, vote->rank);
        break;
    case 1:
        vote->block = by->any_block(by->context);
        break;
    case 2:
        vote->parent = by->any_block(by->context);
        break;
    case 3:
        vote->parent_rank = moved_rank(by->rng, vote->parent_rank);
        break;
    }
}

void falsify_commit_vote(const struct falsifier *by, struct wire_commit_vote *vote)
{
    if (rng_chance(by->rng, 500))
        vote->rank = moved_rank(by->rng, vote->rank);
    else
        vote->block = by->any_block(by->context);
}

void falsify_checkpoint(const struct falsifier *by, struct wire_checkpoint *checkpoint)
{
    if (rng_chance(by->rng, 500))
        checkpoint->height = liar_moves(by->rng, checkpoint->height);
    else if (rng_chance(by->rng, 500))
        checkpoint->block = by->any_block(by->context);
    else
        checkpoint->state_root.b[0] ^= 1;
}

/* Nobody signs a heartbeat, but nobody else can send one for the liar either. */
void falsify_heartbeat(struct rng *rng, struct wire_heartbeat *beat)
{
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
