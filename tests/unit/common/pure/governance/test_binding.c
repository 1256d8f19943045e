/* binding: the mark of a T0 set in a proposal's expiry. */
#include "common/pure/governance/binding.h"

#include "tests/support/unit.h"

constexpr uint64_t HOUR_MS = 3600000;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;

/* Computed with Python's hashlib, by the rule in docs/execution.md. */
constexpr uint64_t START_MS = 1800000000000;
constexpr uint64_t MINUTE_MARK_MS = 1800000019681;
constexpr uint64_t SECOND_MARK_MS = 1800000000049;
constexpr uint64_t EARLIER_MINUTE_MARK_MS = 1799999996044;
constexpr uint64_t EARLIER_SECOND_MARK_MS = 1799999999441;

static struct binding at(uint64_t at_ms)
{
    return (struct binding){{{1}}, at_ms};
}

static bool holds(struct binding binding, uint64_t expires_at_ms)
{
    return binding_holds(&binding, expires_at_ms);
}

static uint64_t expiry(struct binding binding, uint64_t latest_ms)
{
    return binding_expiry(&binding, latest_ms);
}

START_TEST(a_minute_has_one_mark_for_a_set)
{
    for (uint64_t ms = START_MS; ms < START_MS + 60000; ms++)
        if (holds(at(START_MS - DAY_MS), ms) != (ms == MINUTE_MARK_MS))
            ck_abort_msg("at %llu", (unsigned long long)ms);
    ck_assert(!holds((struct binding){{{2}}, START_MS - DAY_MS}, MINUTE_MARK_MS));
}
END_TEST

START_TEST(a_mark_counts_only_for_a_life_that_it_can_stand_for)
{
    ck_assert(holds(at(MINUTE_MARK_MS - 30 * DAY_MS), MINUTE_MARK_MS));
    ck_assert(!holds(at(MINUTE_MARK_MS - 30 * DAY_MS - 1), MINUTE_MARK_MS));
    ck_assert(holds(at(MINUTE_MARK_MS - 1), MINUTE_MARK_MS));
    ck_assert(holds(at(SECOND_MARK_MS - HOUR_MS), SECOND_MARK_MS));
    ck_assert(!holds(at(SECOND_MARK_MS - HOUR_MS - 1), SECOND_MARK_MS));
    ck_assert(!holds(at(SECOND_MARK_MS - 1), SECOND_MARK_MS + 1));
}
END_TEST

START_TEST(a_bound_proposal_never_lasts_longer_than_was_asked)
{
    ck_assert_uint_eq(expiry(at(START_MS - DAY_MS), MINUTE_MARK_MS), MINUTE_MARK_MS);
    ck_assert_uint_eq(expiry(at(START_MS - DAY_MS), START_MS + 59999), MINUTE_MARK_MS);
    ck_assert_uint_eq(expiry(at(START_MS - DAY_MS), MINUTE_MARK_MS - 1), EARLIER_MINUTE_MARK_MS);
    ck_assert_uint_eq(expiry(at(START_MS - 60000), SECOND_MARK_MS), SECOND_MARK_MS);
    ck_assert_uint_eq(expiry(at(START_MS - 60000), SECOND_MARK_MS - 1), EARLIER_SECOND_MARK_MS);
}
END_TEST

START_TEST(the_life_chooses_the_mark)
{
    const uint64_t end_ms = START_MS + 999;

    ck_assert_uint_eq(expiry(at(end_ms - 9999), end_ms), end_ms);
    ck_assert_uint_eq(expiry(at(end_ms - 10000), end_ms), SECOND_MARK_MS);
    ck_assert_uint_eq(expiry(at(end_ms - HOUR_MS / 2 + 1), end_ms), SECOND_MARK_MS);
    ck_assert_uint_eq(expiry(at(end_ms - HOUR_MS / 2), end_ms), EARLIER_MINUTE_MARK_MS);
}
END_TEST

UNIT_MAIN("binding", nullptr, nullptr, {
    tcase_add_test(tc, a_minute_has_one_mark_for_a_set);
    tcase_add_test(tc, a_mark_counts_only_for_a_life_that_it_can_stand_for);
    tcase_add_test(tc, a_bound_proposal_never_lasts_longer_than_was_asked);
    tcase_add_test(tc, the_life_chooses_the_mark);
})
