/*
 * headcount - would enough validators work for a quorum after a change of the set?
 *
 * Pure. Nodes can disagree about which validators work, so only the node that takes a change from a
 * client asks this. Votes and execution never do.
 */
#ifndef APM2_HEADCOUNT_H
#define APM2_HEADCOUNT_H

#include "common/pure/cert/epoch_proof.h"

struct headcount {
    bool changes_set; /* false: every validator stays, with its key and safety record */
    uint32_t n, n_working, quorum; /* after the change */
};

/* `working` has a bit for each place of `now`. A validator with a new key or safety record counts
 * only if it works and has approved the change, which shows that it holds the new files. A
 * validator that joins does not count. */
struct headcount headcount_after(const struct members *now, uint64_t working,
                                 const struct members *next, struct span approvals);

static inline bool headcount_ends_quorum(const struct headcount *count)
{
    return count->changes_set && count->n_working < count->quorum;
}

#endif
