/*
 * summary - tells the event loop how the merged state and the anchors stand, for status and
 * metrics.
 */
#ifndef APM2_ANTI_ENTROPY_SUMMARY_H
#define APM2_ANTI_ENTROPY_SUMMARY_H

#include "services/anti-entropy/anchor/anchorer.h"
#include "services/anti-entropy/merged/feed_pruner.h"

struct summary {
    /* Borrowed. */
    struct merged_state *state;
    const struct follower *follower;
    const struct anchorer *anchorer;
    struct feed_pruner *pruner;

    uint64_t beat_ms;   /* the next heartbeat is not before then */
    uint64_t sent_ms;   /* 0: the next turn sends one */
    uint64_t sent_news; /* a checksum of what that one was made from */
};

/* Reads no table, so it may be called in a pause of long work. */
void summary_beat(struct summary *summary);
void summary_turn(struct summary *summary);

#endif
