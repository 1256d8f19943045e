/*
 * walk - one walk over a stored chain; private to verify_chain.
 */
#ifndef APM2_CLI_VERIFY_WALK_H
#define APM2_CLI_VERIFY_WALK_H

#include "common/pure/ledger/replay.h"
#include "services/cli/verify/verify_ahead.h"
#include "services/cli/verify/verify_chain.h"

#define ROOTS_KEPT (BUNDLE_EXPIRY_HEIGHTS_MAX + 1u)

/* How far it has come: all that the next block is checked against. Bytes without pointers, but for
 * set.check, so that it can be kept in a file (verify_keep.h). */
struct walk_position {
    struct validator_set set; /* of the next block's epoch */
    struct ledger ledger;
    struct hash parent;
    uint64_t height;               /* of the last block checked */
    uint64_t unproven_from;        /* first height without a covering proof, 0 = none */
    struct hash roots[ROOTS_KEPT]; /* state root by height, newest ones */
    struct hash genesis_root;      /* as the first header that cites it says */
    bool has_genesis_root;
    struct verify_totals totals;
};

struct walk {
    const struct verify_plan *plan;
    struct verify_ahead *ahead;
    struct walk_position at;
    struct ledger_segments segments;               /* what the block at hand added */
    struct bundle_view bundles[BLOCK_BUNDLES_MAX]; /* of a block that does not hold */
    struct verify_finding *finding;
    struct command_error *error;
};

/* Notes what does not hold, and is CORRUPT. */
__attribute__((format(printf, 4, 5))) enum apm_err
walk_found(struct walk *walk, const char *table, uint64_t height, const char *format, ...);
/* Where the records of this height begin: in `space`, or in its first namespace; by
 * the replayed records where segment_v1 says nothing. */
void walk_locate(struct walk *walk, uint64_t height, struct span space);

/* segment_v1 has what this block added, and nothing else up to it. */
WARN_UNUSED enum apm_err walk_check_segments(struct walk *walk, uint64_t height);
/* The index has each bundle of this block at its place, and nothing else up to it. */
WARN_UNUSED enum apm_err walk_check_index(struct walk *walk, const struct checked_block *block);

#endif
