#include "services/consensus/peers/waste.h"

#include "common/pure/base/must.h"

#define HOUR_MS UINT64_C(3600000)

bool waste_charge(struct waste *waste, uint32_t author, const struct wasted *wasted,
                  uint64_t time_ms)
{
    MUST(author < VALIDATORS_MAX);
    uint64_t *paid_ms = &waste->paid_ms[author];
    uint64_t bytes = wasted->bytes + (uint64_t)wasted->n_bundles * WASTE_BUNDLE_BYTES;

    *paid_ms = (*paid_ms > time_ms ? *paid_ms : time_ms) + bytes * HOUR_MS / WASTE_BYTES_MAX;
    return bytes > 0 && *paid_ms > time_ms + HOUR_MS;
}
