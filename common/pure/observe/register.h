/*
 * register - a row for which puts compete, under rules 5. It holds a last value, a first value, a
 * member of a set, or one author's total.
 *
 * Pure; private to the merge. The puts of a register are totally ordered by their *rank*, and the
 * row holds the winner. A loser with a later stamp than the winner is kept as a *runner-up* until
 * the horizon. For example, a set's member is put with the stamps 10 and 20, and the first put
 * wins. If a removal with the stamp 15 arrives, the second put has to take its place. A loser with
 * an earlier stamp is never needed, because any removal of the winner removes it too.
 *
 * A runner-up is stored in RANGE_KEPT, under its register's key followed by its rank. The first one
 * that survives a removal is therefore the next winner.
 */
#ifndef APM2_OBSERVE_REGISTER_H
#define APM2_OBSERVE_REGISTER_H

#include "common/pure/observe/merge_state.h"

void register_put(struct merge *merge, const struct wire_state_entry *entry);
/* Stores `winner` in place of `old`, which may be nullptr. `newest_stamp` is the latest stamp among
 * the puts that the winner has beaten. */
void register_store(struct merge *merge, const struct entry_key *key,
                    struct wire_state_entry winner, uint64_t newest_stamp,
                    const struct wire_state_entry *old);
void register_runner_up_key(struct entry_key *key, struct span register_key,
                            const struct wire_state_entry *entry);

#endif
