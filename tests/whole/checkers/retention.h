/*
 * retention - a node keeps the blocks that its settings call for, and gets back those it lacks.
 */
#ifndef APM2_WHOLE_RETENTION_H
#define APM2_WHOLE_RETENTION_H

#include "tests/whole/run/run.h"

/* The node has just raised its floor by pruning. */
void check_pruning(const struct site *site, uint64_t old_floor, uint64_t floor);

/* The node has just taken the state of this height from its peers. */
void note_taken_state(struct site *site, uint64_t height);

/* A block that its database or archive should have, and that an honest peer has. 0: none. */
uint64_t find_missing_block(const struct site *site);

#endif
