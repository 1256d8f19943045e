#include "services/cli/ops/lease/hold_times.h"

#include "common/pure/base/ids.h"

/* Longest time that a command gets between TERM and KILL, and that is kept after KILL. */
constexpr unsigned GRACE_MAX_MS = 10000;
constexpr unsigned RESERVE_MAX_MS = 2000;
/* Between TERM and KILL for what is left of an abandoned job. */
constexpr unsigned REST_GRACE_MS = 5000;

static uint64_t grace_ms(uint64_t ttl_ms)
{
    return min_u64(ttl_ms / 5, GRACE_MAX_MS);
}

struct hold_times hold_times_of(uint64_t end_ms, uint64_t span_ms)
{
    uint64_t kill_ms = minus_u64(end_ms, min_u64(span_ms / 10, RESERVE_MAX_MS));

    return (struct hold_times){.term_ms = minus_u64(kill_ms, grace_ms(span_ms)),
                               .kill_ms = kill_ms};
}

struct job_verdict hold_times_judge(const struct job_facts *facts)
{
    uint64_t now_ms = facts->now_ms;
    /* A stopped job must not keep the lease for ever. */
    uint64_t stopped_ms = facts->is_abandoned ? UINT64_MAX : facts->seen_ms + facts->ttl_ms;
    struct job_verdict verdict = {
        .cause = facts->cause,
        .is_lost = facts->is_lost || now_ms >= facts->kill_ms,
        .end_ms = facts->end_ms,
        .next_ms = UINT64_MAX,
    };

    if (verdict.cause == CAUSE_NONE && !verdict.is_lost && now_ms >= facts->term_ms)
        verdict.cause = CAUSE_UNRENEWED;
    if (verdict.cause == CAUSE_NONE && now_ms >= stopped_ms)
        verdict.cause = CAUSE_STOPPED;
    if (now_ms >= stopped_ms)
        verdict.end_ms = min_u64(verdict.end_ms, stopped_ms + grace_ms(facts->ttl_ms));
    if (facts->is_abandoned)
        verdict.end_ms = min_u64(verdict.end_ms, now_ms + REST_GRACE_MS);
    verdict.kills = verdict.is_lost || now_ms >= verdict.end_ms;
    verdict.terms = !verdict.kills && (verdict.cause != CAUSE_NONE || facts->is_abandoned);

    const uint64_t times[] = {facts->term_ms, facts->kill_ms, stopped_ms, verdict.end_ms};
    for (uint32_t i = 0; i < sizeof(times) / sizeof(times[0]); i++)
        if (times[i] > now_ms)
            verdict.next_ms = min_u64(verdict.next_ms, times[i]);
    return verdict;
}
