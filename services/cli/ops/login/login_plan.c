#include "services/cli/ops/login/login_plan.h"

constexpr unsigned PATIENCE_MIN_MS = 3000;
constexpr unsigned WARNING_MS = 2000;
/* With less time left, an extension would come too late. */
constexpr unsigned EXTENSION_MIN_MS = 500;
constexpr unsigned FAILURE_PAUSE_MAX_MS = 15000;

bool login_status_is_passing(unsigned status)
{
    return status == 408 || status == 429 || status >= 500;
}

bool login_may_retry(uint64_t now_ms, uint64_t deadline_ms)
{
    return now_ms + UINT64_C(2) * LOGIN_RETRY_PAUSE_MS <= deadline_ms;
}

uint64_t login_patience_ms(uint64_t timeout_ms, uint64_t left_ms)
{
    return max_u64(1, min_u64(left_ms, max_u64(timeout_ms / 3, PATIENCE_MIN_MS)));
}

struct login_span login_plan_span(struct login_offer offer, uint64_t ttl_ms, bool wraps_command)
{
    const uint64_t life_ms = ttl_ms != 0 ? ttl_ms : offer.life_max_ms;

    if (!wraps_command || offer.life_max_ms == 0 || life_ms <= offer.period_ms)
        return (struct login_span){.first_ms = ttl_ms};
    if (life_ms > offer.life_max_ms)
        return (struct login_span){.is_too_long = true};
    return (struct login_span){.life_ms = life_ms};
}

/* An extension at half time leaves the other half to outlast an outage. */
struct login_move login_plan_next(const struct login_progress *progress, uint64_t now_ms)
{
    const uint64_t left_ms = minus_u64(progress->expires_ms, now_ms);

    if (progress->expires_ms >= progress->final_ms || left_ms < EXTENSION_MIN_MS)
        return (struct login_move){false, minus_u64(left_ms, WARNING_MS)};
    return (struct login_move){
        true, progress->has_failed ? min_u64(left_ms / 4, FAILURE_PAUSE_MAX_MS) : left_ms / 2};
}
