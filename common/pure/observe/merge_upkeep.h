/*
 * merge_upkeep - the changes of the state that no record causes: forgetting what is behind the
 * horizon, the conversion from the rules 4 to the rules 5, and the switch to joint namespaces.
 *
 * Pure. They walk whole ranges and ignore `budget`, so the map has to make the pauses.
 */
#ifndef APM2_OBSERVE_MERGE_UPKEEP_H
#define APM2_OBSERVE_MERGE_UPKEEP_H

#include "common/pure/observe/merge_state.h"

/* Forgets what only reports before the new horizon would need. */
void merge_expire(struct merge *merge, uint64_t horizon_ms);
/* The lowest horizon at which merge_expire forgets this row of RANGE_KEPT, RANGE_LATE,
 * RANGE_PENDING, RANGE_TOMBSTONE or RANGE_WAITING for certain. */
uint64_t merge_expiry_ms(struct span key, const struct wire_state_entry *entry);

bool merge_is_converted(const struct merge *merge);
/* Sets `uses_rules_5`. No value changes, except that sums lose their authors. */
void merge_convert(struct merge *merge);

/* Reads `joint` and `ever_joint` from the state. */
void merge_load_joint(struct merge *merge);
/* Before any records: these namespaces have always been joint. */
void merge_found_joint(struct merge *merge, const struct space_set *founded);
/* After an anchor's records, which may be from before a hand-over: exactly these are joint now. */
void merge_switch_joint(struct merge *merge, const struct space_set *joint);

#endif
