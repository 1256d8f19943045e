/*
 * merge_upkeep - the changes of the state that no record causes: forgetting what is behind the
 * horizon, converting from rules 4 to rules 5, and changing the set of joint namespaces.
 *
 * Pure. A node calls these functions between records, mostly for an anchor. They walk whole ranges
 * and ignore `budget`, so it is up to the map to pause for other work.
 */
#ifndef APM2_OBSERVE_MERGE_UPKEEP_H
#define APM2_OBSERVE_MERGE_UPKEEP_H

#include "common/pure/observe/merge_state.h"

/* Drops the bookkeeping rows that are needed only to merge reports from before the new horizon.
 * `merge->horizon_ms` must still be the old horizon. */
void merge_expire(struct merge *merge, uint64_t horizon_ms);
/* Returns the lowest horizon at which merge_expire is sure to drop this row of RANGE_KEPT,
 * RANGE_LATE, RANGE_PENDING, RANGE_TOMBSTONE or RANGE_WAITING. */
uint64_t merge_expiry_ms(struct span key, const struct wire_state_entry *entry);

bool merge_is_converted(const struct merge *merge);
/* Converts the state from rules 4 to rules 5, and sets `uses_rules_5`. No value changes. Counters'
 * sums no longer name an author, because rules 4 did not record whether there were several. */
void merge_convert(struct merge *merge);

/* Reads `joint` and `ever_joint` from the state. */
void merge_load_joint(struct merge *merge);
/* Adds the namespaces that have been joint since they were founded. Call this before merging
 * records. */
void merge_add_founded_joint(struct merge *merge, const struct space_set *founded);
/* Replaces the set of joint namespaces. Call this after merging an anchor's records, because those
 * may have been written before the change. */
void merge_switch_joint(struct merge *merge, const struct space_set *joint);

#endif
