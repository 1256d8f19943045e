#include "services/libapm2/lease/lease_term.h"

#include "common/pure/base/ids.h"
#include "services/libapm2/base/timing.h"

constexpr unsigned LAPSE_MS = 9000;
/* On a slow cluster no answer ever looks fresh. */
constexpr unsigned EXTENSIONS_MAX = 2;

struct lease_term lease_term_of(const struct lease_news_times *times, uint64_t period_max_ms)
{
    uint64_t by_clock_ms = after_ms(times->now_ms, minus_u64(times->expires_ms, times->wall_ms));
    uint64_t period_ms = min_u64(times->span_ms / 3, period_max_ms);

    return (struct lease_term){
        .span_ms = times->span_ms,
        .latest_ms = times->latest_ms,
        .ends_ms = min_u64(times->latest_ms, by_clock_ms),
        .renew_ms = minus_u64(times->latest_ms, times->span_ms - period_ms),
    };
}

uint64_t lease_provisional_ms(uint64_t ttl_ms, uint64_t time_ahead_max_ms)
{
    return min_u64(ttl_ms, min_u64(LEASE_FIRST_TTL_MS, minus_u64(LAPSE_MS, time_ahead_max_ms)));
}

uint64_t lease_retry_ms(uint64_t span_ms)
{
    return span_ms / 30 + 20;
}

enum grant_verdict lease_term_judge(const struct lease_term *term, const struct grant_facts *facts)
{
    uint64_t left_ms = minus_u64(term->ends_ms, facts->now_ms), half_ms = term->span_ms / 2;
    bool is_fresh = minus_u64(term->latest_ms, facts->now_ms) > half_ms;
    bool would_gain = facts->is_short ? facts->wants_full_ttl || left_ms <= half_ms : !is_fresh;

    if (would_gain && facts->may_extend && facts->n_extensions < EXTENSIONS_MAX)
        return GRANT_EXTEND;
    if (left_ms > 0)
        return GRANT_READY;
    return is_fresh ? GRANT_CLOCK_WRONG : GRANT_OVER;
}
