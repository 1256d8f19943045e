#include "services/consensus/peers/flaps.h"

#include "common/pure/base/ids.h"

/* After a burst of returns, a validator has to stay at least this long. */
constexpr unsigned STAY_LEAST_MS = 15000;

uint32_t flaps_count(const struct flaps *flaps, uint64_t now_ms)
{
    const uint64_t *returned_ms = flaps->returned_ms;
    uint64_t stay_ms = STAY_LEAST_MS;

    if (flaps->n < FLAPS_LEAST || returned_ms[0] - returned_ms[FLAPS_LEAST - 1] > FLAPS_PERIOD_MS)
        return 0;
    for (uint32_t i = 1; i < FLAPS_LEAST; i++)
        stay_ms = max_u64(stay_ms, (returned_ms[i - 1] - returned_ms[i]) * 3 / 2);
    return now_ms < returned_ms[0] + stay_ms ? flaps->n : 0;
}

void flaps_note_return(struct flaps *flaps, uint64_t now_ms)
{
    for (uint32_t i = FLAPS_LEAST - 1; i > 0; i--)
        flaps->returned_ms[i] = flaps->returned_ms[i - 1];
    flaps->returned_ms[0] = now_ms;
    /* Returns that lie too far back are no part of this series. */
    while (flaps->n > 0 &&
           now_ms - flaps->returned_ms[min_u64(flaps->n, FLAPS_LEAST - 1)] > FLAPS_PERIOD_MS)
        flaps->n = (uint32_t)min_u64(flaps->n, FLAPS_LEAST - 1) - 1;
    flaps->n++;
}
