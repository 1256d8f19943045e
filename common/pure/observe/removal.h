/*
 * removal - tombstones, and the sweep that deletes what a removal covers.
 *
 * Pure. A removal's target is an id, one kind of it, or one member of a set.
 * The target's tombstone lists the highest stamp that each validator has carried. Everything up to
 * the stamp that more than f of them have reached is removed, whenever it arrives. In a joint
 * namespace the whole report has its witnesses (witness.h), so a confirmed removal needs no more.
 *
 * The map searches by stamp, so a sweep visits only the rows that it changes. A tombstone takes
 * effect when its sweep ends, so a node that stops in between simply merges the removal again.
 */
#ifndef APM2_OBSERVE_REMOVAL_H
#define APM2_OBSERVE_REMOVAL_H

#include "common/pure/observe/merge_state.h"

/* `mark` is its carrier's. False: the budget has run out, and the same removal has to be given
 * again. */
bool removal_apply(struct merge *merge, const struct wire_state_entry *removal, uint64_t mark,
                   enum copy_effect effect, struct sweep *sweep);
/* True if a put or an amount is removed already. It is then listed if its author would miss it. */
bool removal_covers(struct merge *merge, const struct wire_state_entry *entry);
/* True while another sweep than `own` is changing the entry's id. */
bool removal_blocks(const struct merge *merge, const struct wire_state_entry *entry,
                    const struct sweep *own);
/* Tells the map what removal_apply or removal_covers will read. */
void removal_plan(const struct merge *merge, const struct wire_state_entry *entry);
bool removal_was_carried_by(const struct merge *merge, const struct wire_state_entry *entry,
                            uint64_t mark);
/* The highest stamp of a removal that names this put or amount, and that is in force or was carried
 * by `mark`. A removal by the entry's own writer is left out: that program has ordered the two. */
uint64_t removal_known_stamp(const struct merge *merge, const struct wire_state_entry *entry,
                             uint64_t mark);

#endif
