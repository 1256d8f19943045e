/*
 * verify_chain - walks a node's stored chain from its floor and recomputes all of it.
 *
 * Per block what verify_block checks; then parents and heights, commit proofs that
 * cover every block, the proof of each epoch, records replayed against segment_v1, ledger and state
 * roots, what later headers say of them, and bundle_v1. Stops at the first thing that does not
 * hold. What authority_root stands for takes execution to recompute: it is held to the state root,
 * and that to what later headers say under certificates. The same vouches for the floor; see
 * verify_floor.h for what else a pruned ledger has to have.
 */
#ifndef APM2_VERIFY_CHAIN_H
#define APM2_VERIFY_CHAIN_H

#include "common/platform/ledger/verify/verify_block.h"
#include "common/pure/ledger/replay.h"

struct verify_totals {
    uint64_t first_height; /* of those checked in this run */
    uint64_t floor;        /* above which the counts begin */
    uint64_t height;       /* of the last block */
    uint64_t blocks, bundles, records;
    struct hash last_block;
    struct hash state_root;
    uint64_t n_recoveries, recovered_height; /* by T0 (EPOCH 7); the last one's height */
};

#define VERIFY_TABLE_FLOOR "ledger_floor"
#define VERIFY_TABLE_BASE "state_base"

struct verify_finding {
    /* "block", "committed", "segment", "bundle_index", "epoch_proof", or one of the two above */
    const char *table;
    char space[ID_BYTES_MAX + 1];
    uint64_t seq; /* the first record that can no longer be trusted */
    uint64_t height;
    uint64_t good_epoch; /* of "epoch_proof": the proofs up to this one hold; else 0 */
    char text[320];
};

struct verify_keep;

/* Only the blocks above `from`, up to `last`: neither the rows that are derived from them, nor
 * whether a commit proof covers the last ones. */
struct verify_stretch {
    const struct anchor *from;
    uint64_t last;
    struct anchor *to; /* gets the anchor after `last` */
};

struct verify_plan {
    const struct genesis *genesis;
    struct ledger_scan *scan;
    const struct verify_stretch *stretch; /* nullptr = all that is stored */
    struct verify_keep *keep;             /* nullptr = from the floor on */
    const char *space; /* check the records of this namespace only; nullptr = of all */
    void (*progress)(uint64_t height, uint64_t tip); /* nullptr = none */
    /* Gets each block that holds, and what it added to the ledger; nullptr = nobody. An error of it
     * ends the walk. Only the walk's end shows that commit proofs cover the last ones. */
    enum apm_err (*take)(void *context, const struct ledger_row *row,
                         const struct ledger_segments *segments);
    /* Likewise, with the ledger's heads after the block. */
    enum apm_err (*take_heads)(void *context, const struct ledger_row *row,
                               const struct ledger *ledger);
    void *context;
};

/* APM_OK, CORRUPT with a finding, PROGRAM_TOO_OLD (see verify_rules), or an error of the database.
 */
[[nodiscard]] enum apm_err verify_chain(const struct verify_plan *plan,
                                        struct verify_totals *ret_totals,
                                        struct verify_finding *ret_finding,
                                        struct ledger_error *ret_error);

/* Returns `err`, and puts a finding into words if that is what it stands for. */
enum apm_err verify_explain(enum apm_err err, const struct verify_finding *finding,
                            struct ledger_error *error);

#endif
