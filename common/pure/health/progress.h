/*
 * progress - how fast a node catches up, how long that will take, and whether it gains at all.
 *
 * Pure. Everything is counted in bytes, because one block may be a million times as large as
 * another. Times are monotonic milliseconds.
 */
#ifndef APM2_PROGRESS_H
#define APM2_PROGRESS_H

#include "common/pure/health/facts.h"

/* The rate at which a counter has grown within the last 15 to 30 seconds. All zero at the start. */
struct meter {
    struct meter_mark {
        uint64_t at_ms, bytes;
    } older, newer, last;
};

void meter_note(struct meter *meter, uint64_t bytes, uint64_t now_ms);
uint64_t meter_bytes_per_s(const struct meter *meter);

/* What a node that is behind sees about once a second. Its counters begin anywhere. */
struct progress_sample {
    uint64_t arrived_bytes;  /* from the other validators */
    uint64_t executed_bytes; /* which includes what anti-entropy has fetched */
    uint64_t position;       /* grows with each block or piece that is done */
    uint64_t lacking_bytes;  /* from that position on; 0: not known */
    uint64_t load_per_s;     /* the bytes by which the chain grows meanwhile */
    bool is_receiving;       /* a part of a large message has arrived */
    bool is_busy;            /* it has something that it has yet to execute or store */
};

/* All zero while the node is not behind. */
struct progress {
    uint64_t began_ms;
    uint64_t moved_ms;       /* when something last arrived or was done */
    uint64_t gained_ms;      /* when the line last was not what keeps the node from gaining */
    uint64_t position_bytes; /* arrived_bytes when the position last changed */
    uint32_t n_busy;         /* samples in a row */
    struct meter arrived, executed;
    struct progress_sample last;
};

void progress_note(struct progress *progress, const struct progress_sample *sample,
                   uint64_t now_ms);
/* Sets all members but those about long packets. */
void progress_describe(const struct progress *progress, uint64_t now_ms, struct line_facts *line);

#endif
