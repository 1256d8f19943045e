/*
 * rows_pace - when the rows of executed blocks go to the database.
 *
 * Pure. A transaction with many rows costs little more than one with a single row, and the journal
 * has made the blocks durable already. So rows are collected while blocks follow one another
 * closely. They are written soon after the last block, for those who read the database, and early
 * enough that no vote has to wait for them (DURABILITY 9). Times are monotonic.
 */
#ifndef APM2_ROWS_PACE_H
#define APM2_ROWS_PACE_H

#include <stdint.h>

/* Between two transactions, unless enough rows have come. */
#define ROWS_PAUSE_MIN_MS 100u
#define ROWS_PAUSE_MAX_MS 500u
/* Without another block for so long, the chain counts as idle. */
#define ROWS_IDLE_MS 100u
/* Blocks that have a vote and are not executed yet, and a reserve. */
#define ROWS_BLOCKS_AHEAD 4u

struct rows_pace {
    uint64_t sent_ms;     /* when the last transaction began */
    uint64_t executed_ms; /* when the newest block was executed ... */
    uint64_t before_ms;   /* ... and the one before it */
    uint32_t n_meanwhile; /* blocks that were executed during the last transaction */
};

static inline void rows_pace_note_block(struct rows_pace *pace, uint64_t now_ms)
{
    pace->before_ms = pace->executed_ms;
    pace->executed_ms = now_ms;
}

/* When the rows of `n_blocks` are due. Voting stops at `n_max` blocks without rows. */
static inline uint64_t rows_pace_due_ms(const struct rows_pace *pace, uint32_t n_blocks,
                                        uint32_t n_max)
{
    if (n_blocks >= n_max / 2 && n_blocks + 2 * pace->n_meanwhile + ROWS_BLOCKS_AHEAD >= n_max)
        return 0;
    const uint64_t idle_ms = pace->executed_ms + ROWS_IDLE_MS,
                   last_ms = pace->sent_ms + ROWS_PAUSE_MAX_MS;
    if (n_blocks == 1 && pace->executed_ms >= pace->before_ms + ROWS_IDLE_MS)
        return pace->sent_ms + ROWS_PAUSE_MIN_MS;
    return idle_ms < last_ms ? idle_ms : last_ms;
}

#endif
