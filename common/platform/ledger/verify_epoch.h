/*
 * verify_epoch - from one validator set to the next, by the proof that a node has stored.
 */
#ifndef APM2_VERIFY_EPOCH_H
#define APM2_VERIFY_EPOCH_H

#include "common/platform/ledger/ledger_scan.h"
#include "common/pure/cert/epoch_proof.h"

/* The block that the next epoch has to begin on. */
struct epoch_root {
    uint64_t height;
    struct hash block;
    struct hash state_root;
};

struct epoch_step {
    uint64_t epoch;
    bool is_recovery; /* T0 began it, not the validators before */
    char fault[128];  /* CORRUPT: why it does not hold */
};

/* Of a block whose bytes are not checked yet; 0: they are malformed. */
uint64_t verify_epoch_of(const struct ledger_row *row);

/* Takes `set` to the next epoch. NOT_FOUND: none that begins on this block is stored. Without a
 * `root` it may begin on any. */
WARN_UNUSED enum apm_err verify_epoch(struct ledger_scan *scan, const struct epoch_root *root,
                                      struct validator_set *set, struct epoch_step *ret_step,
                                      struct ledger_error *ret_error);

#endif
