/*
 * removal - applies removals: it keeps their tombstones, and deletes the rows that they cover.
 *
 * Pure. A removal's *target* is an id, one kind of an id, or one member of a set. The target's
 * *tombstone* lists the highest stamp of a removal that each validator has carried. A removal goes
 * through these states:
 *
 *   noted      At most f validators have carried it or a later removal, so it has no effect yet.
 *   sweeping   More than f have. The *sweep* deletes the target's rows up to the stamp, in slices.
 *   in force   The tombstone's `total` is the stamp. Older writes are dropped whenever they arrive.
 *
 * For example, with four validators, n1's copy of a removal with the stamp 50 is only noted. n2's
 * copy starts the sweep. A put with the stamp 40 that arrives afterwards has no effect. In a joint
 * namespace, witness.h counts the witnesses of the whole report instead, and the sweep starts when
 * the report is confirmed.
 *
 * The map searches by stamp, so a sweep visits only the rows that it changes. The tombstone is
 * written when the sweep ends, so a node that stops in between simply merges the removal again.
 */
#ifndef APM2_OBSERVE_REMOVAL_H
#define APM2_OBSERVE_REMOVAL_H

#include "common/pure/observe/merge_state.h"

/* Merges one copy of a removal. `hash64` is that of its carrier. Returns false if the budget has
 * run out, and the call has to be repeated. */
bool removal_apply(struct merge *merge, const struct wire_state_entry *removal, uint64_t hash64,
                   enum copy_effect effect, struct sweep *sweep);
/* True if a removal in force covers this put or amount. If the write was accepted after that
 * removal, this function may also put it on the late list. */
bool removal_covers(struct merge *merge, const struct wire_state_entry *entry);
/* True while a sweep other than `own` is changing the entry's id. */
bool removal_blocks(const struct merge *merge, const struct wire_state_entry *entry,
                    const struct sweep *own);
/* Tells the map what removal_apply or removal_covers will read. */
void removal_prefetch(const struct merge *merge, const struct wire_state_entry *entry);
/* True if the validator `hash64` has carried a removal that covers the entry, in force or not. */
bool removal_was_carried_by(const struct merge *merge, const struct wire_state_entry *entry,
                            uint64_t hash64);
/* Returns the highest stamp among the removals that could cover this put or amount, and that are in
 * force or were carried by the validator `hash64`. It ignores removals with the entry's own
 * `writer`, because that client process has already ordered its removal and its write. */
uint64_t removal_known_stamp(const struct merge *merge, const struct wire_state_entry *entry,
                             uint64_t hash64);

#endif
