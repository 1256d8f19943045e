/*
 * proof_pick - which validators' signed claims make a proof.
 *
 * Pure. A liar cannot make a lease proof false, but it can make one weak by signing the true holder
 * with a distant time or an early end. So signers are picked whose times are close, and of those
 * the ones with the latest ends.
 */
#ifndef APM2_LIBAPM2_PROOF_PICK_H
#define APM2_LIBAPM2_PROOF_PICK_H

#include "common/platform/proof/proof.h"

/* Between the times of two signers: at most, and while it is not worth waiting for others. */
#define PROOF_PICK_SPREAD_MAX_MS 5000u
#define PROOF_PICK_CLOSE_MS 1000u

/* What one peer has answered. */
struct proof_vote {
    const struct proof *proof; /* with its own signature, verified; nullptr: nothing */
    uint32_t n_needed;         /* f + 1 in its epoch */
};

struct proof_pick {
    uint64_t peers; /* a bit each; 0: too few agree */
    bool is_close;  /* the same end, and close times */
};

struct proof_pick proof_pick(const struct proof_vote *votes, uint32_t n);

#endif
