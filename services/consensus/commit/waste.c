#include "services/consensus/commit/waste.h"

#include <string.h>

#include "common/pure/base/bucket.h"
#include "common/pure/base/must.h"

constexpr uint64_t HOUR_US = 3600000000;

bool waste_charge(struct waste *waste, uint32_t author, const struct wasted *wasted,
                  uint64_t time_ms)
{
    MUST(author < VALIDATORS_MAX);
    uint64_t *paid_us = &waste->paid_us[author];
    uint64_t bytes = wasted->bytes + (uint64_t)wasted->n_bundles * WASTE_BUNDLE_BYTES;

    if (time_ms < waste->time_ms) /* CLOCK 6 */
        memset(waste->paid_us, 0, sizeof(waste->paid_us));
    waste->time_ms = time_ms;
    *paid_us = bucket_paid_at_us(*paid_us, bytes * HOUR_US / WASTE_BYTES_MAX, time_ms * 1000);
    return bytes > 0 && *paid_us > time_ms * 1000 + HOUR_US;
}
