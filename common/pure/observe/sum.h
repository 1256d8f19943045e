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
 * If a client repeats an amount under the same request id (report.h), the version with the earliest
 * stamp is the *counted* one. The later ones are its *repeats*, which are kept like the runners-up
 * in register.h. A repeat's key is the counted amount's key with a suffix. The counted amount stays
 * kept until the horizon has passed all its repeats.
 *
 * A sum's row has the stamp of its newest amount, and names an author only if all amounts have the
 * same one. The decreases are stored like a negative running total without an author, so older
 * verifiers, which know no decreases, still compute the right value. The row's `seen` is a struct
 * wire_sum_state with these fields:
 *
 *   settled          the sum of the settled amounts
 *   high, low        the 128-bit sum of the kept amounts, exact so that each can be subtracted
 *   actor, carrier   the author of the newest amount, who pays for the row
 *   shared_stamp     the newest stamp among the amounts of other authors; 0: there are none
 */
#ifndef APM2_OBSERVE_SUM_H
#define APM2_OBSERVE_SUM_H

#include "common/pure/observe/merge_state.h"

void sum_add(struct merge *merge, const struct wire_state_entry *amount);
/* True if this key in RANGE_KEPT is that of a counted amount. The keys of repeats and of runners-up
 * are longer. */
bool sum_is_counted(struct span key);
void sum_repeat_key(struct entry_key *key, const struct wire_state_entry *repeat);
/* Extends the key of a counted amount, so that a search from there finds its first repeat after the
 * stamp `up_to`. */
void sum_skip_repeats(struct entry_key *key, uint64_t up_to);

enum sum_change {
    SUM_REMOVED,   /* the amount no longer counts */
    SUM_PROMOTED,  /* it was a repeat, and now counts in place of a removed amount */
    SUM_SETTLED,   /* it moves from the kept part to the settled part */
    SUM_UNSETTLED, /* it moves the other way; only in the conversion from rules 4 */
};
/* Updates the sum for this change of a kept amount. The caller writes or drops the amount's own
 * row. */
void sum_change(struct merge *merge, const struct wire_state_entry *amount, enum sum_change change);

/* Returns the lowest stamp of a removal that has to visit the sum's row. That is any removal if the
 * sum has a settled part, else one that leaves a single author, else one that removes the whole
 * sum. */
uint64_t sum_due_stamp(const struct wire_state_entry *row);
/* Applies a removal up to a stamp below the sum's own. It clears the settled part, and names the
 * author again if only one is left. Kept amounts are subtracted separately, by sum_change. */
void sum_remove_settled(struct merge *merge, const struct wire_state_entry *row, uint64_t up_to);
/* Converts a sum of rules 4 into a settled one. Its authors are not known, so it shows none. */
void sum_convert(struct merge *merge, const struct wire_state_entry *row);

#endif
