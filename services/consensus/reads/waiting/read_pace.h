/*
 * read_pace - how long answers to readers rest, so that they take a quarter of a node's time.
 *
 * Pure. Whoever may read could otherwise make everybody wait who writes.
 */
#ifndef APM2_READ_PACE_H
#define APM2_READ_PACE_H

#include <stdint.h>

#define READ_REST_TIMES 3u
/* A node that was itself kept waiting did not work all that time. */
#define READ_REST_MAX_MS 100u

/* Answers were made from `since_ms` until `now_ms`: the next ones may be from then on. */
static inline uint64_t read_pace_rest_until(uint64_t since_ms, uint64_t now_ms)
{
    uint64_t rest_ms = READ_REST_TIMES * (now_ms - since_ms);

    return now_ms + (rest_ms < READ_REST_MAX_MS ? rest_ms : READ_REST_MAX_MS);
}

#endif
