/*
 * sum - the two sums of a counter under the rules 5: one of its increases, and one of its
 * decreases.
 *
 * Pure; private to the merge. Each amount is kept in RANGE_KEPT until the horizon, so that a repeat
 * counts once and a removal can subtract it. After that it is settled: any removal that still
 * counts is later than the amount.
 *
 * A sum has the stamp of its newest amount, and an author only if all its amounts have the same
 * one. The sum of decreases has the form of a negative total without an author, which verifiers
 * that know no decreases read correctly.
 */
#ifndef APM2_OBSERVE_SUM_H
#define APM2_OBSERVE_SUM_H

#include "common/pure/observe/merge_state.h"

void sum_add(struct merge *merge, const struct wire_state_entry *amount);

enum sum_change { SUM_REMOVED, SUM_SETTLED, SUM_UNSETTLED };
/* Accounts for a kept amount in its sum. The caller deals with the amount's own row. */
void sum_change(struct merge *merge, const struct wire_state_entry *amount, enum sum_change change);

/* The lowest stamp of a removal that changes more of the sum than its kept amounts. */
uint64_t sum_due_stamp(const struct wire_state_entry *row);
/* Applies such a removal, which leaves the newest amount. */
void sum_remove_settled(struct merge *merge, const struct wire_state_entry *row, uint64_t up_to);
/* Makes a sum of the rules 4 a settled one. Its authors are not known, so it counts as shared. */
void sum_convert(struct merge *merge, const struct wire_state_entry *row);

#endif
