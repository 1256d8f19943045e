/*
 * traffic - compares the data that a node is sent while it catches up with the data that it needs.
 *
 * Data means bundles, pieces of states, old history, records of feeds and entries of anchors. A
 * node needs each of them once.
 */
#ifndef APM2_WHOLE_TRAFFIC_H
#define APM2_WHOLE_TRAFFIC_H

#include "tests/whole/system/job.h"

/* For each frame that a node sends to a peer over a working connection. */
void traffic_note(const struct host *to, struct span frame);
/* When all nodes have caught up after the faults. */
void check_traffic(void);

#endif
