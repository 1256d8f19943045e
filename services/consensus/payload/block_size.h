/*
 * block_size - how much work a leader puts into its next block.
 *
 * Pure. A leader proposes once in a round trip, so over a long line only larger blocks keep the
 * validators busy. Where the time goes into work or into a narrow line, larger blocks would only
 * make small requests wait. So blocks grow while they are certified in less than two round
 * trips, and shrink when they are not. Costs are those of cost.h, times are monotonic.
 */
#ifndef APM2_BLOCK_SIZE_H
#define APM2_BLOCK_SIZE_H

#include "common/pure/base/limits.h"

/* Two of the most expensive bundles without a surcharge fit, so a block counts as full if more of
 * them wait (TIMER 3). One that costs more gets a block of its own (mempool_pick). */
#define BLOCK_COST_LEAST (BLOCK_COST_MAX / 4)

/* Of the leader's last block; all zero: it has made none. */
struct block_size {
    uint64_t cost;
    uint64_t built_ms;
};

/* BLOCK_COST_LEAST or more: the caller keeps it within genesis. `rtt_ms` is the round trip to a
 * quorum when nothing waits. */
static inline uint64_t block_size_next(const struct block_size *last, uint64_t rtt_ms,
                                       uint64_t now_ms)
{
    uint64_t took_ms = now_ms - last->built_ms > rtt_ms ? now_ms - last->built_ms : rtt_ms;
    uint64_t cost = last->cost * 2 * rtt_ms / (took_ms + 1);

    return cost > BLOCK_COST_LEAST ? cost : BLOCK_COST_LEAST;
}

/* A block gets the same part of the most bytes as of the highest cost. */
static_assert((uint64_t)BLOCK_COST_LEAST * BLOCK_BYTES_MAX / BLOCK_COST_MAX >= BUNDLE_BYTES_MAX,
              "every bundle fits, and a large one gets a block of its own");

static inline uint64_t block_size_bytes(uint64_t cost)
{
    return cost * BLOCK_BYTES_MAX / BLOCK_COST_MAX;
}

static inline uint64_t block_size_cost(uint64_t cost, uint64_t bytes)
{
    const uint64_t of_bytes = bytes * BLOCK_COST_MAX / BLOCK_BYTES_MAX;

    return cost > of_bytes ? cost : of_bytes;
}

#endif
