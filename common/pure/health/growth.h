/*
 * growth - how fast something has grown lately, and when its room will be used up.
 *
 * Pure. The rate is taken over the last 12 to 24 hours, or since the first sample. Times are
 * monotonic milliseconds.
 */
#ifndef APM2_GROWTH_H
#define APM2_GROWTH_H

#include "common/pure/base/ids.h"

#define GROWTH_DAY_MS UINT64_C(86400000)
/* Over a shorter time there is no rate. */
#define GROWTH_SPAN_MIN_MS 10000u

struct growth_sample {
    uint64_t at_ms, bytes;
};

/* All zero: no sample. */
struct growth {
    bool has_samples;
    struct growth_sample older, newer, last;
};

void growth_add(struct growth *growth, struct growth_sample sample);

struct growth_rate {
    uint64_t span_ms;       /* over which it was measured; 0: there is no rate yet */
    uint64_t bytes_per_day; /* 0: it has not grown */
};
struct growth_rate growth_rate(const struct growth *growth);

#endif
