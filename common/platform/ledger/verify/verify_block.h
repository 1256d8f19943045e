/*
 * verify_block - checks one stored block by itself: bytes, hashes, signatures.
 *
 * Pure but for memory. What a block must agree on with its neighbours is
 * verify_chain's.
 */
#ifndef APM2_VERIFY_BLOCK_H
#define APM2_VERIFY_BLOCK_H

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/scan/ledger_scan.h"
#include "common/pure/event/bundle.h"

/* What was found wrong; text "" = nothing. */
struct block_fault {
    const char *table; /* "block" or "committed" */
    char text[256];
    struct hash bundle; /* the bundle at fault; zero = the block itself */
};

/* A checked block; spans borrow from the row. */
struct checked_block {
    const struct validator_set *set; /* of its epoch: the caller's */
    struct span
        known; /* a commit proof that holds, or empty: what it repeats is not checked again */
    struct wire_header header;
    struct bundle_view *bundles; /* room for BLOCK_BUNDLES_MAX, the caller's */
    uint32_t n_bundles;
    bool has_proof;
};

/* True when everything of the block itself holds. The row has a body. */
bool verify_block(const struct genesis *genesis, const struct ledger_row *row,
                  struct checked_block *block, struct block_fault *ret_fault);

#endif
