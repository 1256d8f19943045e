/*
 * feed_pruner - drops the anchored history that observation_retention does not keep.
 */
#ifndef APM2_ANTI_ENTROPY_FEED_PRUNER_H
#define APM2_ANTI_ENTROPY_FEED_PRUNER_H

#include "services/anti-entropy/merged/merged.h"

struct feed_pruner {
    /* Borrowed. */
    struct merged_state *state;

    uint64_t due_ms;
    uint64_t pruned_ms;     /* when a step last found something to do */
    uint64_t dropped_bytes; /* since the last vacuum */
};

void feed_pruner_turn(struct feed_pruner *pruner);
/* Has the next step come soon, because the feeds have changed. */
void feed_pruner_wake(struct feed_pruner *pruner);

#endif
