/* hour_tally: what is older than an hour, or lies in the future, does not count. */
#include "services/anti-entropy/replication/hour_tally.h"
#include "tests/support/unit.h"

static uint64_t at_minute(uint64_t minute)
{
    return (UINT64_C(29000000) + minute) * 60000;
}

START_TEST(it_forgets_after_an_hour)
{
    struct hour_tally tally = {0};

    hour_tally_add(&tally, 100, at_minute(0));
    hour_tally_add(&tally, 5, at_minute(0) + 59999);
    hour_tally_add(&tally, 7, at_minute(30));
    ck_assert_uint_eq(hour_tally_sum(&tally, at_minute(59)), 112);
    ck_assert_uint_eq(hour_tally_sum(&tally, at_minute(60)), 7);
    hour_tally_add(&tally, 1, at_minute(60)); /* in the place of minute 0 */
    ck_assert_uint_eq(hour_tally_sum(&tally, at_minute(60)), 8);
    ck_assert_uint_eq(hour_tally_sum(&tally, at_minute(120)), 0);
}
END_TEST

START_TEST(a_clock_that_was_ahead_leaves_no_count_for_ever)
{
    struct hour_tally tally = {0};

    hour_tally_add(&tally, 500, at_minute(100000));
    ck_assert_uint_eq(hour_tally_sum(&tally, at_minute(0)), 0);
}
END_TEST

UNIT_MAIN("hour_tally", nullptr, nullptr, {
    tcase_add_test(tc, it_forgets_after_an_hour);
    tcase_add_test(tc, a_clock_that_was_ahead_leaves_no_count_for_ever);
})
