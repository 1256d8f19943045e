#include "common/pure/health/growth.h"

void growth_add(struct growth *growth, struct growth_sample sample)
{
    if (!growth->has_samples)
        growth->older = growth->newer = sample;
    growth->has_samples = true;
    growth->last = sample;
    if (sample.at_ms - growth->newer.at_ms < GROWTH_DAY_MS / 2)
        return;
    growth->older = growth->newer;
    growth->newer = sample;
}

struct growth_rate growth_rate(const struct growth *growth)
{
    const struct growth_sample *from = &growth->older, *to = &growth->last;
    uint64_t span_ms = to->at_ms - from->at_ms;

    if (span_ms < GROWTH_SPAN_MIN_MS)
        return (struct growth_rate){0, 0};
    double grown = to->bytes > from->bytes ? (double)(to->bytes - from->bytes) : 0;
    return (struct growth_rate){span_ms, (uint64_t)(grown * GROWTH_DAY_MS / (double)span_ms)};
}
