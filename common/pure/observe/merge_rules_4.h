/*
 * merge_rules_4 - how values compete under the rules 4, in place of register.h and sum.h.
 *
 * Pure; private to the merge. Nodes of version 0.3.0 sign anchors of these bytes, so nothing here
 * may change a result. A row has one runner-up, whose key has one byte more, so values can depend
 * on the order of puts and removals. A removal makes sums again from the additions that it leaves.
 */
#ifndef APM2_OBSERVE_MERGE_RULES_4_H
#define APM2_OBSERVE_MERGE_RULES_4_H

#include "common/pure/observe/merge_state.h"

/* A put or an addition that no removal covers. */
void merge_rules_4_put(struct merge *merge, const struct wire_state_entry *entry);
/* True for sums, defects and runners-up, which every removal of their object has to visit. */
bool merge_rules_4_is_always_due(struct span key, const struct wire_state_entry *entry);
/* For the rows of RANGE_VALUE, then of RANGE_KEPT, and then of RANGE_SURVIVOR. */
void merge_rules_4_sweep(struct merge *merge, const struct sweep *sweep, struct span key,
                         const struct wire_state_entry *entry);

#endif
