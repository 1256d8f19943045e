#include "services/consensus/payload/gathering.h"

struct gathering gathering_after(uint32_t n_bundles, uint64_t round_trip_ms, uint64_t now_ms)
{
    const uint64_t until_ms = n_bundles >= GATHERING_CROWD ? now_ms + GATHERING_UNCERTIFIED_MS : 0;

    return (struct gathering){until_ms, now_ms, round_trip_ms, false};
}

bool gathering_goes_on(struct gathering *gathering, const struct gathering_facts *facts)
{
    if (gathering->until_ms != 0 && facts->is_certified && !gathering->is_certified) {
        const uint64_t idle_ms = gathering->built_ms + gathering->round_trip_ms;
        const uint64_t worked_ms = facts->now_ms > idle_ms ? facts->now_ms - idle_ms : 0;
        gathering->is_certified = true;
        gathering->until_ms =
            facts->now_ms + (worked_ms < GATHERING_MAX_MS ? worked_ms : GATHERING_MAX_MS);
    }
    if (facts->has_enough || facts->now_ms >= gathering->until_ms)
        gathering->until_ms = 0;
    return gathering->until_ms != 0;
}
