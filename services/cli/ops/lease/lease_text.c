#include "services/cli/ops/lease/lease_text.h"

#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/date.h"

struct left {
    uint64_t n;
    const char *unit;
};

static struct left left_of(uint64_t ms)
{
    if (ms < 10000)
        return (struct left){ms, "ms"};
    if (ms < UINT64_C(600000))
        return (struct left){ms / 1000, "s"};
    if (ms < UINT64_C(36000000))
        return (struct left){ms / 60000, "min"};
    return (struct left){ms / 3600000, "h"};
}

void lease_time_text(uint64_t time_ms, char ret_text[LEASE_TIME_BYTES])
{
    uint64_t now_ms = clock_wall_ms();
    bool is_past = time_ms < now_ms;
    struct left left = left_of(is_past ? now_ms - time_ms : time_ms - now_ms);

    (void)snprintf(ret_text, LEASE_TIME_BYTES, "%s (%s%llu %s%s)", date_in_seconds(time_ms).text,
                   is_past ? "" : "in ", (unsigned long long)left.n, left.unit,
                   is_past ? " ago" : "");
}
