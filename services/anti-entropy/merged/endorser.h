/*
 * endorser - adds this validator's word to claims about keys (common/pure/observe/claim.h) that too
 * few validators have made, as when a client reached only one node.
 *
 * It asks this node's consensus about each unconfirmed claim, and writes what the ledger supports
 * into this node's feed. In a joint namespace, a claim is about one report (witness.h). Consensus
 * then hands that report in as a client would, so this node carries it only if it admits it.
 */
#ifndef APM2_MERGED_ENDORSER_H
#define APM2_MERGED_ENDORSER_H

#include "services/anti-entropy/merged/merged.h"

/* The pending copies of one carrier. Carriers take turns, so a liar's copies delay no others. */
struct endorser_lane {
    uint64_t carrier;               /* its hash64; 0: the lane is free */
    uint64_t due_ms;                /* 0: it has no copies */
    uint64_t pass_ms, last_pass_ms; /* when they began, by the wall clock */
    uint64_t pause_ms;              /* after this pass; 0: it has found no copy */
    struct entry_key next;          /* where the pass goes on; empty: none is under way */
};

struct endorser {
    /* Borrowed. */
    struct merged_state *state;

    uint64_t due_ms;       /* 0: no claim is unconfirmed */
    uint64_t pause_ms;     /* between two passes over the same claims */
    struct entry_key next; /* where the pass goes on; empty: none is under way */
    uint32_t n_asked;      /* in this step */

    struct endorser_lane lanes[2 * VALIDATORS_MAX];
    uint32_t next_lane;
    uint64_t lanes_rest_until_ms;
    /* This node shows a report that the others have and do not endorse, as after a conflict of
     * once: values. Only an anchor takes it back. The owner clears the flag. */
    bool needs_anchor;
};

/* Returns true if its next step is due soon. */
bool endorser_turn(struct endorser *endorser);
void endorser_take(struct endorser *endorser, const struct wire_claim_answer *answer);

#endif
