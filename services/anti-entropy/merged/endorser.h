/*
 * endorser - adds this validator's word to claims about keys (common/pure/observe/claim.h) that too
 * few validators have made, as when a client reached only one node.
 *
 * It asks this node's consensus about each unconfirmed claim, and writes what the ledger supports
 * into this node's feed.
 */
#ifndef APM2_MERGED_ENDORSER_H
#define APM2_MERGED_ENDORSER_H

#include "services/anti-entropy/merged/merged.h"

struct endorser {
    /* Borrowed. */
    struct merged_state *state;

    uint64_t due_ms;       /* 0: no claim is unconfirmed */
    uint64_t pause_ms;     /* between two passes over the same claims */
    struct entry_key next; /* where the pass goes on; empty: none is under way */
    uint32_t n_asked;      /* in this step */
};

/* Returns true if its next step is due soon. */
bool endorser_turn(struct endorser *endorser);
void endorser_take(struct endorser *endorser, const struct wire_claim_answer *answer);

#endif
