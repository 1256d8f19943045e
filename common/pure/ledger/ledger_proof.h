/*
 * ledger_proof - that a quorum vouches for the ledger of a namespace as it was after some height.
 *
 * Pure. The header of a committed block cites the state root after an earlier height. That root is
 * made of the authority root and the heads of all namespaces. So a head, the hashes beside its way
 * to the state root, the header and its commit certificate are a proof, sent as a ledger_proof
 * record.
 */
#ifndef APM2_LEDGER_PROOF_H
#define APM2_LEDGER_PROOF_H

#include "common/pure/cert/cert.h"
#include "common/pure/ledger/ledger.h"

/* Sets what says where the head `index` of `n` stands among all heads, which are in the order of
 * their names. The proof borrows from ret_path. */
void ledger_proof_place(const struct ledger_position *heads, uint32_t n, uint32_t index,
                        struct merkle_path *ret_path, struct wire_ledger_proof *proof);

/* X(NAME, text) */
enum ledger_proof_verdict {
    LEDGER_PROOF_OK,
    LEDGER_PROOF_MALFORMED,
    LEDGER_PROOF_OTHER_EPOCH,
    LEDGER_PROOF_BAD_CERTIFICATE, /* it is not that of a quorum */
    LEDGER_PROOF_NOT_CITED,       /* a quorum signed another state than the one that it shows */
};

/* What is proven. */
struct ledger_vouched {
    uint64_t height;
    uint64_t n_records;
    struct hash chain;
};

enum ledger_proof_verdict ledger_proof_verify(const struct validator_set *set, struct span space,
                                              struct span proof,
                                              struct ledger_vouched *ret_vouched);

#endif
