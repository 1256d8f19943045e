/*
 * hour_tally - how often something happened within the last hour, by minutes of the wall clock.
 *
 * Plain data without pointers, so that it can be kept in a file. All zero is an empty tally.
 */
#ifndef APM2_HOUR_TALLY_H
#define APM2_HOUR_TALLY_H

#include <stdint.h>

#define HOUR_TALLY_MINUTES 60u

struct hour_tally {
    struct hour_tally_bin {
        uint64_t minute; /* since 1970 */
        uint64_t n;
    } bins[HOUR_TALLY_MINUTES];
};

void hour_tally_add(struct hour_tally *tally, uint64_t n, uint64_t wall_ms);

/* Of this minute and the 59 before it. */
uint64_t hour_tally_sum(const struct hour_tally *tally, uint64_t wall_ms);

#endif
