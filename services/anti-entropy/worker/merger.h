/*
 * merger - wires the merged state to the two parts that move its anchor, and gives them their
 * turns.
 *
 * It has no clients, and reads the time only through its host, so tests/exchange runs it as it is.
 */
#ifndef APM2_ANTI_ENTROPY_MERGER_H
#define APM2_ANTI_ENTROPY_MERGER_H

#include "services/anti-entropy/anchor/anchorer.h"
#include "services/anti-entropy/merged/endorser.h"

/* Large: to be allocated as zeros. */
struct merger {
    struct merged_state state;
    struct endorser endorser;
    struct follower follower;
    struct anchorer anchorer;
};

/* The caller also sets `state.tables`. */
void merger_init(struct merger *merger, struct merged_host host);
/* After the configuration and the stored feeds, and again with new tables after a failure. */
void merger_load(struct merger *merger);
void merger_release(struct merger *merger);
/* Ignores the messages about clients and backups. */
void merger_take(struct merger *merger, const struct to_worker *message);
/* Returns after how many milliseconds the next turn is due. */
uint64_t merger_turn(struct merger *merger);

#endif
