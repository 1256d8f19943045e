/*
 * waste - how many bytes each leader has put into the ledger that no actor's share pays for.
 *
 * Pure. Whether a block is valid cannot depend on who may sign, because voters execute at different
 * speeds. So a leader can list bundles of keys without any right, of signers whose share is used
 * up, or the same bundle again and again. A correct one does so only by accident, when the state
 * changes while a block is under way. Beyond the allowance a leader has lied (TIMER 8).
 */
#ifndef APM2_WASTE_H
#define APM2_WASTE_H

#include <stdint.h>

#include "common/pure/base/limits.h"

/* A leader may waste this much at once, and again in every hour. It is several full blocks. */
#define WASTE_BYTES_MAX (32u * MIB)
/* What each bundle counts beside its bytes: all validators have checked its signature. */
#define WASTE_BUNDLE_BYTES (4u * KIB)

struct waste {
    uint64_t paid_us[VALIDATORS_MAX]; /* in block time, as in bucket.h */
    uint64_t time_ms;                 /* of the last block */
};

struct wasted {
    uint32_t n_bundles;
    uint64_t bytes;
};

/* Counts the waste of one block, whose time is `time_ms`, against its author. True: the block has
 * waste, and its author is beyond the allowance. */
bool waste_charge(struct waste *waste, uint32_t author, const struct wasted *wasted,
                  uint64_t time_ms);

#endif
