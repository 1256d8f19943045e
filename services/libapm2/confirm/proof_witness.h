/*
 * proof_witness - what one peer is asked for its part in a proof, and the check of what it says.
 *
 * Nothing is believed: a signed claim counts once its signature holds under an epoch that follows
 * from genesis. Epochs that the cluster's cache lacks are fetched from the same peer, so that a
 * liar can delay only its own answer.
 */
#ifndef APM2_LIBAPM2_PROOF_WITNESS_H
#define APM2_LIBAPM2_PROOF_WITNESS_H

#include "common/platform/proof/proof.h"
#include "services/libapm2/engine/fanout.h"

struct proof_question {
    struct task *owner;
    /* Its kind and the names that select it: namespace, resource or object, and nonce; namespace
     * and seq; or the bundle's id as subject. */
    struct claim claim;
    bool without_voters, with_party;
    bool by_number; /* the seq is known to be no token */
    uint64_t began_ms;
};

/* All zero but for `peer` at first. */
struct proof_witness {
    uint32_t peer;
    const char *certificate; /* the size to ask for, as in reads/prove/prove.h; nullptr: none */

    struct proof *answer;    /* the newest signed claim, verified; nullptr: none */
    struct proof *certified; /* the same claim with a certificate, unverified; or nullptr */
    struct apm2_error_detail refusal; /* the newest, if no answer came since; empty: none */
    bool has_failed;                  /* it has refused, or was of no use in another way */

    struct proof *unchecked; /* waits for its epoch, which the next query asks for */
    struct lineage epochs;   /* those that this peer has told; n = 0: none were needed */
    bool asks_current;
};

struct fanout_query proof_witness_query(const struct proof_witness *witness,
                                        const struct proof_question *question);
/* Returns when to ask the peer again, or CLOCK_NEVER if it has failed. */
uint64_t proof_witness_hear(struct proof_witness *witness, const struct proof_question *question,
                            const struct request *reply, uint64_t now_ms);
/* Drops its answers. */
void proof_witness_distrust(struct proof_witness *witness);
void proof_witness_release(struct proof_witness *witness);

/* The epochs that lead to that of its answer, and perhaps further. */
const struct lineage *proof_witness_lineage(const struct proof_witness *witness,
                                            const struct apm2_cluster *cluster);
/* Its answer has gone into a valid proof, so later calls may begin with its epochs. */
void proof_witness_share_epochs(struct proof_witness *witness, struct apm2_cluster *cluster);

/* The arguments that name the question's subject. A new reference. */
json_t *proof_question_args(const struct proof_question *question);

#endif
