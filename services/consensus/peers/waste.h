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

#include <stdbool.h>
#include <stdint.h>

#include "common/pure/base/limits.h"

/* At once, and anew in every hour: several full blocks. */
#define WASTE_BYTES_MAX (32u * MIB)
/* What each bundle counts beside its bytes: all validators have checked its signature. */
#define WASTE_BUNDLE_BYTES (4u * KIB)

struct waste {
    uint64_t paid_ms[VALIDATORS_MAX]; /* the block time by which all so far is forgiven */
};

struct wasted {
    uint32_t n_bundles;
    uint64_t bytes;
};

/* The author's block of `time_ms` held that much. True: it held some, and that was too much. */
bool waste_charge(struct waste *waste, uint32_t author, const struct wasted *wasted,
                  uint64_t time_ms);

#endif
