#include "common/platform/os/beat.h"

#include "common/pure/base/must.h"

/* The golden section of a second: names that differ by one in the last letter land far apart. */
constexpr unsigned SPREAD_MS = 618;

uint64_t beat_next_ms(const char *node, uint64_t now_ms, uint64_t period_ms)
{
    uint32_t offset_ms = 0;

    MUST(period_ms > 0);
    for (; *node != '\0'; node++)
        offset_ms = offset_ms * 31u + (uint8_t)*node * SPREAD_MS;
    return now_ms + period_ms - (now_ms + offset_ms) % period_ms;
}
