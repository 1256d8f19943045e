/*
 * register - a row for which puts compete, under the rules 5: a last value, a first value, a member
 * of a set, or an author's total.
 *
 * Pure; private to the merge. The puts of a register have a total order, and the row holds the
 * strongest. A loser with a later stamp than the winner would survive a removal between the two
 * stamps, so it is kept as a reserve until the horizon. Any other loser can never be seen again.
 *
 * A reserve's key is that of its register in RANGE_KEPT, followed by its rank. The first reserve
 * that a removal leaves is therefore the next winner.
 */
#ifndef APM2_OBSERVE_REGISTER_H
#define APM2_OBSERVE_REGISTER_H

#include "common/pure/observe/merge_state.h"

void register_put(struct merge *merge, const struct wire_state_entry *entry);
/* Replaces `old` by a winner that has beaten a put of this stamp. */
void register_store(struct merge *merge, const struct entry_key *key,
                    struct wire_state_entry winner, uint64_t newest_stamp,
                    const struct wire_state_entry *old);
void register_reserve_key(struct entry_key *key, struct span register_key,
                          const struct wire_state_entry *entry);

#endif
