/*
 * sum - the two sums of a counter under the rules 5: one of its increases, and one of its
 * decreases.
 *
 * Pure; private to the merge. Each amount is kept in RANGE_KEPT until the horizon, so that a repeat
 * counts once and a removal can subtract it. After that it is settled: any removal that still
 * counts is later than the amount.
 *
 * Of the repeats of a request, the earliest counts. The later ones are its reserves, as in
 * register.h: their keys continue its key, and it stays until the horizon has passed them all.
 *
 * A sum has the stamp of its newest amount, and an author only if all its amounts have the same
 * one. The sum of decreases has the form of a negative total without an author, which verifiers
 * that know no decreases read correctly.
 */
#ifndef APM2_OBSERVE_SUM_H
#define APM2_OBSERVE_SUM_H

#include "common/pure/observe/merge_state.h"

void sum_add(struct merge *merge, const struct wire_state_entry *amount);
/* Of a row of RANGE_KEPT: false for a repeat, and for the reserve of a register. */
bool sum_is_counted(struct span key);
void sum_repeat_key(struct entry_key *key, const struct wire_state_entry *repeat);
/* Continues the key of a counted amount, so that only its repeats after this stamp follow it. */
void sum_skip_repeats(struct entry_key *key, uint64_t up_to);

enum sum_change { SUM_REMOVED, SUM_UNCOVERED, SUM_SETTLED, SUM_UNSETTLED };
/* Accounts for a kept amount in its sum. The caller deals with the amount's own row. */
void sum_change(struct merge *merge, const struct wire_state_entry *amount, enum sum_change change);

/* The lowest stamp of a removal that changes more of the sum than its kept amounts. */
uint64_t sum_due_stamp(const struct wire_state_entry *row);
/* Applies such a removal, which leaves the newest amount. */
void sum_remove_settled(struct merge *merge, const struct wire_state_entry *row, uint64_t up_to);
/* Makes a sum of the rules 4 a settled one. Its authors are not known, so it counts as shared. */
void sum_convert(struct merge *merge, const struct wire_state_entry *row);

#endif
