/*
 * chain_sizes - about how many bytes the blocks above a height have, for a peer that lacks them.
 *
 * Pure. It keeps a few points of the curve of bytes over heights, and draws straight lines between
 * them. When it is full, it drops the point that changes an answer by the smallest share.
 */
#ifndef APM2_CHAIN_SIZES_H
#define APM2_CHAIN_SIZES_H

#include <stdint.h>

constexpr uint32_t CHAIN_POINTS_MAX = 64;

/* All zero at the start. */
struct chain_sizes {
    uint32_t n;
    struct chain_point {
        uint64_t height, bytes;
    } points[CHAIN_POINTS_MAX]; /* the oldest first */
};

/* `bytes` counts all blocks that this process has executed, up to that height. */
void chain_sizes_note(struct chain_sizes *sizes, uint64_t height, uint64_t bytes);
/* Blocks from before the first point count as average ones. 0: nothing is known. */
uint64_t chain_sizes_above(const struct chain_sizes *sizes, uint64_t height);

#endif
