#include "common/pure/base/ids.h"
#include "services/cli/ops/lease/hold_times.h"
#include "services/libapm2/lease/lease_term.h"
#include "tests/support/unit.h"

constexpr uint64_t NOW = 5000000;
constexpr uint64_t WALL = 1800000000000;

/* Of a lease for `ttl_ms`, asked for 100 ms ago. */
static const struct row {
    const char *label;
    uint64_t ttl_ms;
    int64_t wall_is_ahead_ms; /* of the cluster's clock */
    int64_t term_in_ms, kill_in_ms;
} rows[] = {
    {"30 s", 30000, 0, 30000 - 100 - 2000 - 6000, 30000 - 100 - 2000},
    {"3 s", 3000, 0, 3000 - 100 - 300 - 600, 3000 - 100 - 300},
    {"an hour", 3600000, 0, 3600000 - 100 - 12000, 3600000 - 100 - 2000},
    {"our clock is late", 30000, -600000, 30000 - 100 - 8000, 30000 - 100 - 2000},
    {"our clock is early", 30000, 10000, 30000 - 100 - 10000 - 8000, 30000 - 100 - 10000 - 2000},
    {"our clock says it is over", 30000, 60000, -8000, -2000},
};

START_TEST(the_command_has_ended_before_the_lease_can)
{
    const struct row *row = &rows[_i];
    const struct lease_news_times answer = {
        .span_ms = row->ttl_ms,
        .latest_ms = NOW - 100 + row->ttl_ms,
        .expires_ms = WALL - 100 + row->ttl_ms,
        .now_ms = NOW,
        .wall_ms = (uint64_t)((int64_t)WALL + row->wall_is_ahead_ms),
    };

    struct lease_term term = lease_term_of(&answer, UINT64_MAX);
    struct hold_times times = hold_times_of(term.ends_ms, term.span_ms);
    ck_assert_msg((int64_t)(times.term_ms - NOW) == row->term_in_ms, "%s: term in %lld", row->label,
                  (long long)(times.term_ms - NOW));
    ck_assert_msg((int64_t)(times.kill_ms - NOW) == row->kill_in_ms, "%s: kill in %lld", row->label,
                  (long long)(times.kill_ms - NOW));
    ck_assert_uint_eq(term.renew_ms, NOW - 100 + row->ttl_ms / 3);
}
END_TEST

#define NEVER UINT64_MAX
/* A ttl of 30 s, and a lease that reaches its TERM at 100 s. */
#define AT(now, seen, end)                                                                         \
    .now_ms = (now), .ttl_ms = 30000, .term_ms = 100000, .kill_ms = 106000, .seen_ms = (seen),     \
    .end_ms = (end)

static const struct verdict_row {
    const char *label;
    struct job_facts facts;
    struct job_verdict verdict;
} verdicts[] = {
    {"all is well", {AT(80000, 79000, NEVER)}, {CAUSE_NONE, false, false, false, NEVER, 100000}},
    {"not renewed",
     {AT(100000, 99000, NEVER)},
     {CAUSE_UNRENEWED, false, true, false, NEVER, 106000}},
    {"woken after the lease",
     {AT(106000, 99000, NEVER)},
     {CAUSE_NONE, true, false, true, NEVER, 129000}},
    {"lost early",
     {AT(80000, 79000, NEVER), .is_lost = true},
     {CAUSE_NONE, true, false, true, NEVER, 100000}},
    {"stopped briefly", {AT(39999, 10000, NEVER)}, {CAUSE_NONE, false, false, false, NEVER, 40000}},
    {"stopped for a ttl",
     {AT(40000, 10000, NEVER)},
     {CAUSE_STOPPED, false, true, false, 46000, 46000}},
    {"continued too late",
     {AT(46000, 45000, 46000), .cause = CAUSE_STOPPED},
     {CAUSE_STOPPED, false, false, true, 46000, 75000}},
    {"a dead wrapper is not a stopped one",
     {AT(50000, 10000, NEVER), .is_abandoned = true},
     {CAUSE_NONE, false, true, false, 55000, 55000}},
    {"the grace is not given twice",
     {AT(55000, 10000, 55000), .is_abandoned = true},
     {CAUSE_NONE, false, false, true, 55000, 100000}},
};

START_TEST(every_watcher_reaches_this_verdict)
{
    const struct verdict_row *row = &verdicts[_i];
    const struct job_verdict got = hold_times_judge(&row->facts), *want = &row->verdict;

    ck_assert_msg(got.cause == want->cause && got.is_lost == want->is_lost &&
                      got.terms == want->terms && got.kills == want->kills,
                  "%s: cause %d, lost %d, TERM %d, KILL %d", row->label, (int)got.cause,
                  got.is_lost, got.terms, got.kills);
    ck_assert_uint_eq(got.end_ms, want->end_ms);
    ck_assert_uint_eq(got.next_ms, want->next_ms);
}
END_TEST

UNIT_MAIN("hold_times", nullptr, nullptr, {
    tcase_add_loop_test(tc, the_command_has_ended_before_the_lease_can, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, every_watcher_reaches_this_verdict, 0, N_ELEMENTS(verdicts));
})
