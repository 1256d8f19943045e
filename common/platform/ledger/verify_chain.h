/*
 * verify_chain - walks a node's stored chain from genesis and recomputes all of it.
 *
 * Per block what verify_block checks; then parents and heights, commit proofs that
 * cover every block, the proof of each epoch, records replayed against segment_v1, ledger and state
 * roots, what later headers say of them, and bundle_v1. Stops at the first thing that does not
 * hold. What authority_root stands for takes execution to recompute: it is held to the state root,
 * and that to what later headers say under certificates.
 */
#ifndef APM2_VERIFY_CHAIN_H
#define APM2_VERIFY_CHAIN_H

#include "common/platform/ledger/verify_block.h"
#include "common/pure/ledger/replay.h"

struct verify_totals {
    uint64_t first_height; /* of those checked in this run */
    uint64_t blocks, bundles, records;
    struct hash last_block;
    struct hash state_root;
    uint64_t n_recoveries, recovered_height; /* by T0 (EPOCH 7); the last one's height */
};

struct verify_finding {
    const char *table; /* "block", "committed", "segment", "bundle_index" or "epoch_proof" */
    char space[ID_BYTES_MAX + 1];
    uint64_t seq; /* the first record that can no longer be trusted */
    uint64_t height;
    uint64_t good_epoch; /* of "epoch_proof": the proofs up to this one hold; else 0 */
    char text[320];
};

struct verify_keep;

struct verify_plan {
    const struct genesis *genesis;
    struct ledger_scan *scan;
    struct verify_keep *keep; /* NULL = from genesis on */
    const char *space;        /* check the records of this namespace only; NULL = of all */
    void (*progress)(uint64_t height, uint64_t tip); /* NULL = none */
    /* Gets each block that holds, and what it added to the ledger; NULL = nobody. An error of it
     * ends the walk. Only the walk's end shows that commit proofs cover the last ones. */
    enum apm_err (*take)(void *context, const struct ledger_row *row,
                         const struct ledger_segments *segments);
    void *context;
};

/* APM_OK, CORRUPT with a finding, PROGRAM_TOO_OLD (see verify_rules), or an error of the database.
 */
WARN_UNUSED enum apm_err verify_chain(const struct verify_plan *plan,
                                      struct verify_totals *ret_totals,
                                      struct verify_finding *ret_finding,
                                      struct ledger_error *ret_error);

#endif
