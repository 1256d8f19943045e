#include "services/anti-entropy/replication/hour_tally.h"

constexpr unsigned MINUTE_MS = 60000;

void hour_tally_add(struct hour_tally *tally, uint64_t n, uint64_t wall_ms)
{
    uint64_t minute = wall_ms / MINUTE_MS;
    struct hour_tally_bin *bin = &tally->bins[minute % HOUR_TALLY_MINUTES];

    if (bin->minute != minute)
        *bin = (struct hour_tally_bin){.minute = minute};
    bin->n += n;
}

uint64_t hour_tally_sum(const struct hour_tally *tally, uint64_t wall_ms)
{
    uint64_t minute = wall_ms / MINUTE_MS, sum = 0;

    for (uint32_t i = 0; i < HOUR_TALLY_MINUTES; i++) {
        const struct hour_tally_bin *bin = &tally->bins[i];
        if (bin->minute <= minute && minute - bin->minute < HOUR_TALLY_MINUTES)
            sum += bin->n;
    }
    return sum;
}
