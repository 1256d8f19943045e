/*
 * inclusion - the hashes that lead from a claim's records to a header that a quorum has certified.
 *
 * Pure. The way follows the namespace's hash chain (ledger.h) to the first state that a later
 * header cites. The chain's value before a block is stored with every ledger, whereas a path in the
 * Merkle tree would need a replay from genesis. In exchange the way grows with the records that
 * follow in the next few blocks.
 *
 * All spans are borrowed.
 */
#ifndef APM2_INCLUSION_H
#define APM2_INCLUSION_H

#include "common/pure/ledger/ledger.h"
#include "common/pure/proof/claim.h"

/* A step is a byte, 0 if the sibling is on the left and 1 if on the right, and the sibling. */
#define INCLUSION_STEP_BYTES (1u + sizeof(struct hash))
#define INCLUSION_STEPS_MAX 6u
/* Of `leaves` and of `later`, each. Both fit into one answer of a node. */
#define INCLUSION_BYTES_MAX (320u * KIB)

struct inclusion {
    struct hash chain_before; /* the hash chain before the first leaf */
    uint64_t first_seq;       /* of that leaf */
    struct span leaves;       /* each is a byte that counts its records, and the records */
    struct span later;        /* the hashes of all later leaves of the cited state */
    uint64_t n_records;       /* of the namespace in that state */
    struct hash tree_root;
    struct span path; /* steps from the namespace's head to the ledger root */
    struct hash authority_root;
    struct span header;
    struct span commit; /* the header's commit_proof record */
};

/* A bundle's later events may stand in leaves that are not shown, so only the bundle itself tells
 * whether a claim lists all its outcomes. */
enum proof_verdict inclusion_verify(const struct validator_set *set, const struct claim *claim,
                                    const struct inclusion *inclusion);

/* The `path` of head `index` among the `n` heads of a state. Returns its size. */
size_t inclusion_path(const struct ledger_position *heads, uint32_t n, uint32_t index,
                      uint8_t ret_bytes[INCLUSION_STEPS_MAX * INCLUSION_STEP_BYTES]);

#endif
