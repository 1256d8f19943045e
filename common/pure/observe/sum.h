/*
 * sum - the two sums of a counter under rules 5: that of its increases, and that of its decreases.
 *
 * Pure; private to the merge. An amount is in one of two states:
 *
 *   kept      It has a row in RANGE_KEPT, so that a repeat is recognised and a removal can subtract
 *             it.
 *   settled   The horizon has passed it. Its row is gone, and it is only part of the sum's
 *             `settled`. Any removal that still counts is later, so it removes all settled amounts
 *             together.
 *
 * For example, 5 is added at the time 10, and 7 at 20. The horizon moves to 12, which settles the
 * 5. A removal with the stamp 15 then clears the settled part, and leaves 7.
 *
 * If a request is repeated, the earliest copy counts. The later ones are its runners-up, as in
 * register.h. Their keys extend its key, and it is kept until the horizon has passed them all.
 *
 * A sum has the stamp of its newest amount, and shows an author only if all amounts have the same
 * one. The decreases are stored as a negative total without an author, which older verifiers read
 * correctly although they know no decreases.
 */
#ifndef APM2_OBSERVE_SUM_H
#define APM2_OBSERVE_SUM_H

#include "common/pure/observe/merge_state.h"

void sum_add(struct merge *merge, const struct wire_state_entry *amount);
/* True if this key in RANGE_KEPT is that of a counted amount, and not of a repeat or a
 * runner-up. */
bool sum_is_counted(struct span key);
void sum_repeat_key(struct entry_key *key, const struct wire_state_entry *repeat);
/* Extends the key of a counted amount, so that a search from there finds its first repeat after the
 * stamp `up_to`. */
void sum_skip_repeats(struct entry_key *key, uint64_t up_to);

/* PROMOTED: a repeat counts in place of a removed amount. UNSETTLED occurs only in the
 * conversion. */
enum sum_change { SUM_REMOVED, SUM_PROMOTED, SUM_SETTLED, SUM_UNSETTLED };
/* Updates the sum for this change of a kept amount. The caller writes or drops the amount's own
 * row. */
void sum_change(struct merge *merge, const struct wire_state_entry *amount, enum sum_change change);

/* Returns the lowest stamp of a removal that affects the sum's own row: its settled part, its
 * author or its existence. */
uint64_t sum_due_stamp(const struct wire_state_entry *row);
/* Applies such a removal, whose stamp is below that of the newest amount. */
void sum_remove_settled(struct merge *merge, const struct wire_state_entry *row, uint64_t up_to);
/* Converts a sum of rules 4 into a settled one. Its authors are not known, so it shows none. */
void sum_convert(struct merge *merge, const struct wire_state_entry *row);

#endif
