/*
 * verify_keep - how far a node's chain was checked, kept between two runs, so that an
 * interrupted check goes on where it was.
 *
 * One file for each chain and node, in a directory of the caller's choice. Without a directory,
 * or if the file does not fit this program, every check begins at genesis.
 */
#ifndef APM2_VERIFY_KEEP_H
#define APM2_VERIFY_KEEP_H

#include "common/platform/ledger/verify/verify_chain.h"

#define ROOTS_KEPT (BUNDLE_EXPIRY_HEIGHTS_MAX + 1u)

/* How far a walk has come: all that the next block is checked against. Bytes without pointers, but
 * for set.check, so that it can be kept in a file. */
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

#define VERIFY_KEEP_DIR_BYTES 256u

struct verify_keep {
    char path[2 * VERIFY_KEEP_DIR_BYTES]; /* "" = there is no place */
    bool is_new; /* check only what came since the last check, interrupted or not */
    uint64_t saved_ms;
};

/* Creates `dir`; "" = there is none. */
void verify_keep_open(struct verify_keep *keep, const char *dir, const struct hash *chain,
                      const char *node, bool is_new);

/* False: begin at genesis. */
bool verify_keep_load(const struct verify_keep *keep, struct walk_position *ret_position);

/* After each block; writes every few seconds. */
void verify_keep_block(struct verify_keep *keep, const struct walk_position *position);
/* The run came to its end. nullptr: it found damage, so the next one checks everything. */
void verify_keep_end(struct verify_keep *keep, const struct walk_position *position);

#endif
