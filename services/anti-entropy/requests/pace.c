#include "services/anti-entropy/requests/pace.h"

constexpr unsigned ANCHOR_WORK = 1000000;
constexpr unsigned SLOWING_WORK = 1500000;
/* A tenant with less has not caused the delay. */
constexpr unsigned TENANT_WORK_MIN = 50000;
constexpr unsigned MS_PER_WORK = 1;
constexpr unsigned BURST_MS = 100;

bool pace_allows(const struct tenant_pace *pace, uint64_t now_ms)
{
    return pace->ready_ms <= now_ms + BURST_MS;
}

bool pace_charge(struct tenant_pace *pace, const struct pace_facts *facts, uint64_t work)
{
    pace->work = work + (pace->anchor == facts->anchor ? pace->work : 0);
    pace->anchor = facts->anchor;
    if (facts->unanchored_work >= SLOWING_WORK && pace->work >= TENANT_WORK_MIN)
        pace->ready_ms =
            (pace->ready_ms > facts->now_ms ? pace->ready_ms : facts->now_ms) + work * MS_PER_WORK;
    return facts->unanchored_work >= ANCHOR_WORK;
}
