#include "services/libapm2/base/timing.h"

#include "services/libapm2/base/io.h"

uint64_t retry_pause_ms(uint64_t first_ms, uint32_t n_failures, uint64_t max_ms)
{
    uint64_t pause_ms = first_ms;

    for (uint32_t i = 0; i < n_failures && pause_ms < max_ms; i++)
        pause_ms *= 2;
    return min_u64(pause_ms, max_ms);
}

uint64_t backoff_ms(uint64_t first_ms, uint32_t n_failures, uint64_t max_ms)
{
    uint64_t pause_ms = retry_pause_ms(first_ms, n_failures, max_ms);
    uint32_t random;

    io_random(&random, sizeof(random));
    return pause_ms - random % (pause_ms / 2 + 1);
}

/* Unlike TCP's, the estimate falls quickly, so a dead node is soon left as quickly as before. */
void round_trip_add(struct round_trip *trip, uint64_t sample_ms)
{
    uint64_t sample_us = 1000 * sample_ms;

    if (sample_ms > ROUND_TRIP_MAX_MS)
        return;
    if (!trip->is_known) {
        *trip = (struct round_trip){true, sample_us, sample_us / 4, sample_ms};
    } else if (sample_us > trip->mean_us) {
        trip->deviation_us = (3 * trip->deviation_us + sample_us - trip->mean_us) / 4;
        trip->mean_us = (3 * trip->mean_us + sample_us) / 4;
    } else {
        trip->deviation_us /= 2;
        trip->mean_us = (trip->mean_us + sample_us) / 2;
    }
    trip->least_ms = min_u64(trip->least_ms, sample_ms);
}

/* At least two round trips, because that is what one lost packet costs. */
uint64_t round_trip_allowance_ms(const struct round_trip *trip)
{
    return (trip->mean_us + max_u64(trip->mean_us, 4 * trip->deviation_us)) / 1000;
}
