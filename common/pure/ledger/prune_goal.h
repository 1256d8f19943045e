/*
 * prune_goal - how far the floor may move, and whether that is worth a pass now.
 *
 * Pure. Each pass ends with a vacuum that reads whole indexes, and writes an archive file. So an
 * automatic pass waits until it frees about 1 / PRUNE_SLACK of what stays.
 */
#ifndef APM2_PRUNE_GOAL_H
#define APM2_PRUNE_GOAL_H

#include <stdbool.h>
#include <stdint.h>

#define PRUNE_SLACK 16u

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

#endif
