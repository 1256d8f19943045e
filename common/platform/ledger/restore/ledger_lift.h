/*
 * ledger_lift - repairs a pruned ledger below its base, by moving the floor above the damage.
 *
 * Blocks below the base cannot be cut and fetched again: the node has no older state to execute
 * them on. No node needs them to decide, so they are given up, and as few as the anchors allow.
 */
#ifndef APM2_LEDGER_LIFT_H
#define APM2_LEDGER_LIFT_H

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/restore/ledger_restore.h"

/* Afterwards all is intact up to the base. NOT_FOUND: no floor achieves that, and the caller must
 * not commit. */
[[nodiscard]] enum apm_err ledger_lift(struct ledger_restore *restore,
                                       const struct genesis *genesis, uint64_t *ret_floor,
                                       struct ledger_error *ret_error);

#endif
