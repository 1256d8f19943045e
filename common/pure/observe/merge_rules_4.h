/*
 * merge_rules_4 - how values compete under rules 4. Under rules 5, register.h and sum.h replace it.
 *
 * Pure; private to the merge. Released nodes have signed anchors of these bytes, so no change here
 * may alter a result.
 *
 * A row keeps only one runner-up, so values can depend on the order of puts and removals. The
 * runner-up is stored in RANGE_VALUE, under the row's key followed by the byte 1. Each addition is
 * kept in RANGE_KEPT until the horizon, and a removal rebuilds the counter's sum from the remaining
 * ones. A *defect* is a first value (once:) that has lost to a different value. It is stored in a
 * slot of its own, so that readers can see it.
 */
#ifndef APM2_OBSERVE_MERGE_RULES_4_H
#define APM2_OBSERVE_MERGE_RULES_4_H

#include "common/pure/observe/merge_state.h"

/* Merges a put or an addition that no removal covers. */
void merge_rules_4_put(struct merge *merge, const struct wire_state_entry *entry);
/* True if this row of RANGE_VALUE is a sum, a defect or a runner-up. Every removal of the object
 * has to visit such a row, even if the row is newer than the removal. */
bool merge_rules_4_is_always_due(struct span key, const struct wire_state_entry *entry);
/* Handles one row of a removal's sweep, which visits RANGE_VALUE, RANGE_KEPT and RANGE_SURVIVOR in
 * this order. */
void merge_rules_4_sweep(struct merge *merge, const struct sweep *sweep, struct span key,
                         const struct wire_state_entry *entry);

#endif
