/*
 * serve_budget - how many bytes of blocks each validator may still have read and sent.
 *
 * Pure. A request is a few bytes and its answer megabytes, so a validator that takes all it asks
 * for could keep the loop and the database busy. What a read costs is known only afterwards: the
 * reads under way may overdraw the budget, and time pays for that, too. Beyond it requests are
 * dropped, and the asker turns to another validator.
 */
#ifndef APM2_SERVE_BUDGET_H
#define APM2_SERVE_BUDGET_H

#include <stdint.h>

#include "common/pure/base/limits.h"

/* In the long run: while this node has work of its own, and while it has none. */
#define SERVE_BYTES_PER_S (16u * MIB)
#define SERVE_IDLE_BYTES_PER_S (128u * MIB)
/* A peer may take this many seconds' worth at once. Single blocks get one second more, because a
 * vote may wait for them: a peer that has used up its ranges still gets them. */
#define SERVE_RANGES_AHEAD_S 2u
#define SERVE_BLOCKS_AHEAD_S 3u

/* What counts beside the bytes: each read of the database, even an empty one, and each block. */
#define SERVE_READ_BYTES (32u * KIB)
#define SERVE_BLOCK_BYTES KIB

struct serve_budget {
    uint64_t paid_us[VALIDATORS_MAX]; /* when time will have paid for all so far */
};

struct serve_cost {
    uint32_t n_reads;
    uint32_t n_blocks;
    uint64_t bytes;
    bool is_idle; /* this node had nothing else to do */
};

bool serve_budget_allows_range(const struct serve_budget *budget, uint32_t peer, uint64_t now_ms);
bool serve_budget_allows_block(const struct serve_budget *budget, uint32_t peer, uint64_t now_ms);
/* Old history can wait, so it leaves the peer all that it may take at once for catching up. */
bool serve_budget_allows_history(const struct serve_budget *budget, uint32_t peer, uint64_t now_ms);
void serve_budget_charge(struct serve_budget *budget, uint32_t peer, const struct serve_cost *cost,
                         uint64_t now_ms);

#endif
