/*
 * prune_goal - how far the floor may move, and whether that is worth a pass now.
 *
 * Pure. Each pass ends with a vacuum that reads whole indexes, and writes an archive file. So an
 * automatic pass waits until it frees about 1 / PRUNE_SLACK of what stays.
 */
#ifndef APM2_PRUNE_GOAL_H
#define APM2_PRUNE_GOAL_H

#include <stdint.h>

#define PRUNE_SLACK 16u

struct prune_rule {
    uint64_t keep_ms, keep_bytes; /* at most one is set; neither: everything is kept */
    uint64_t min_age_ms, min_blocks;
    uint64_t now_ms;           /* on the scale of block times */
    uint64_t certified_height; /* of the newest state that is the base or can become it */
    bool is_eager;             /* as in struct prune_facts */
    bool is_resumed;           /* the pass was due before, and has waited for a newer base */
    bool is_disk_full;
    bool is_size_reached; /* pruning has found that the block at the floor does not fit */
};

/* What keeps blocks from being pruned. Of two that allow the same, the first is named. */
enum prune_limit {
    PRUNE_BY_RETENTION,
    PRUNE_BY_MIN_BLOCKS,
    PRUNE_BY_MIN_AGE,
    PRUNE_BY_STATE, /* the newest certified state */
    PRUNE_LIMITS,
};

struct prune_facts {
    uint64_t floor;
    uint64_t tip;
    uint64_t allowed[PRUNE_LIMITS]; /* the highest floor that each limit allows */
    bool is_overdue;                /* the ledger exceeds its retention by more than the slack */
    bool is_eager;                  /* an operator asked: every block counts */
};

struct prune_goal {
    uint64_t height; /* never below the floor */
    enum prune_limit limit;
    bool is_due;
};

struct prune_goal prune_goal_of(const struct prune_facts *facts);

struct floor_facts {
    uint64_t floor, floor_time_ms;
    uint64_t tip;
    uint64_t kept_bytes; /* of the blocks in between; only a retention by size needs it */
};

/* Does the rule keep the block at the floor, so that the node should fetch it? */
bool prune_rule_keeps_floor(const struct prune_rule *rule, const struct floor_facts *facts);

/* The floor that so many quarters of the rule's blocks and bytes would give, if all blocks had the
 * same size. It stays below the newest blocks, whose results no quorum has signed yet. */
uint64_t prune_rule_share(const struct prune_rule *rule, const struct floor_facts *facts,
                          uint64_t n_quarters);

#endif
