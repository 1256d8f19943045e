/*
 * merge_rules_4 - how values compete under rules 4. Under rules 5, register.h and sum.h replace it.
 *
 * Pure; private to the merge. Released nodes have signed anchors of these bytes, so no change here
 * may alter a result. A row keeps only one runner-up, whose key is one byte longer, so values can
 * depend on the order of puts and removals. A removal rebuilds a sum from the remaining additions.
 * A *defect* is a value of once: that has lost to a different one.
 */
#ifndef APM2_OBSERVE_MERGE_RULES_4_H
#define APM2_OBSERVE_MERGE_RULES_4_H

#include "common/pure/observe/merge_state.h"

/* Merges a put or an addition that no removal covers. */
void merge_rules_4_put(struct merge *merge, const struct wire_state_entry *entry);
/* True for sums, defects and runners-up, which every removal of their object has to visit. */
bool merge_rules_4_is_always_due(struct span key, const struct wire_state_entry *entry);
/* Handles one row of a removal's sweep, which visits RANGE_VALUE, RANGE_KEPT and RANGE_SURVIVOR in
 * this order. */
void merge_rules_4_sweep(struct merge *merge, const struct sweep *sweep, struct span key,
                         const struct wire_state_entry *entry);

#endif
