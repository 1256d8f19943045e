/*
 * falsify - changes one field of a statement, which the caller then signs. Both simulators use it.
 */
#ifndef APM2_SIM_FALSIFY_H
#define APM2_SIM_FALSIFY_H

#include "common/pure/wire/wire.h"
#include "tests/sim/world/rng.h"

struct falsifier {
    struct rng *rng;
    struct hash (*any_block)(void *context); /* the id of a recent one */
    void *context;
};

/* The number, or any other; near ones are more likely. */
uint64_t liar_moves(struct rng *rng, uint64_t number);

void falsify_vote(const struct falsifier *by, struct wire_vote *vote);
void falsify_commit_vote(const struct falsifier *by, struct wire_commit_vote *vote);
void falsify_checkpoint(const struct falsifier *by, struct wire_checkpoint *checkpoint);
void falsify_heartbeat(struct rng *rng, struct wire_heartbeat *beat);

#endif
