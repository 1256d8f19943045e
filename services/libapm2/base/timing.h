/*
 * timing - exponential backoff, and an estimator of round trips.
 */
#ifndef APM2_TIMING_H
#define APM2_TIMING_H

#include <stdint.h>

#include "common/pure/base/deadline.h"

/* `first_ms`, doubled for each earlier failure, up to `max_ms`. */
uint64_t retry_pause_ms(uint64_t first_ms, uint32_t n_failures, uint64_t max_ms);
/* A random time between half of that and all of it, so that clients do not retry together. */
uint64_t backoff_ms(uint64_t first_ms, uint32_t n_failures, uint64_t max_ms);

/* A smoothed mean and deviation, as TCP keeps them. Zeroed: nothing was measured. */
struct round_trip {
    bool is_known;
    uint64_t mean_us, deviation_us;
    uint64_t least_ms;
};

/* A longer sample is an outage, and says nothing about the path. */
#define ROUND_TRIP_MAX_MS 10000u

void round_trip_add(struct round_trip *trip, uint64_t sample_ms);
/* How long a reply may take. Each time-out is its value for a fast network plus this. */
uint64_t round_trip_allowance_ms(const struct round_trip *trip);

#endif
