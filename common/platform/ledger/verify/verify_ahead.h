/*
 * verify_ahead - checks the blocks that the scan has in hand, on all processors, before the walk
 * comes to them.
 *
 * Only what holds is told: the walk itself checks any other block again, and finds what is wrong.
 * Memory: AHEAD_BLOCKS blocks' bundles, decoded; their bytes stay the scan's.
 */
#ifndef APM2_VERIFY_AHEAD_H
#define APM2_VERIFY_AHEAD_H

#include "common/platform/ledger/verify/verify_block.h"

struct verify_ahead;

/* Borrows both for its life. */
struct verify_ahead *verify_ahead_new(const struct genesis *genesis, struct ledger_scan *scan);
void verify_ahead_destroy(struct verify_ahead **ahead);

/* For the row that the scan gave last, in order. NULL: check it. Good until the next call. */
const struct checked_block *verify_ahead_take(struct verify_ahead *ahead,
                                              const struct ledger_row *row,
                                              const struct validator_set *set);

#endif
