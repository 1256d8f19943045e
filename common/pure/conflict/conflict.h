/*
 * conflict - decides whether a value that has lost in the merge is a conflict.
 *
 * Pure. It is one if the winner's writer did not know of it. A history then has several branches,
 * and the caller keeps the lost end of each. A branch leaves that list when it wins after all, or
 * when another record continues it.
 */
#ifndef APM2_CONFLICT_H
#define APM2_CONFLICT_H

#include "common/pure/observe/entry.h"

struct value_conflict {
    uint64_t branch, winning_branch;
    uint64_t lost_ms;
};

/* For the merge's `displaced`. Returns false if this is no conflict. */
bool conflict_between(const struct wire_state_entry *winner, const struct wire_state_entry *loser,
                      uint64_t now_ms, struct value_conflict *ret_conflict);
/* Returns the branch that a node's record continues, or 0. */
uint64_t conflict_continued_by(const struct wire_feed_record *record);

#endif
