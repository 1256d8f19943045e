/* read_pace: readers cannot take up a node that has other work. */
#include "tests/support/unit.h"

#include "services/consensus/reads/waiting/read_pace.h"

START_TEST(answers_take_a_quarter_of_the_time)
{
    uint64_t now_ms = 1000, worked_ms = 0;
    const uint64_t of_one_ms = 1 + 3 * (uint64_t)_i;

    while (now_ms < 101000) {
        uint64_t since_ms = now_ms;
        now_ms += of_one_ms;
        worked_ms += of_one_ms;
        now_ms = read_pace_rest_until(since_ms, now_ms);
    }
    ck_assert_uint_le(worked_ms, 25000 + of_one_ms);
    ck_assert_uint_ge(worked_ms, 24000);
}
END_TEST

START_TEST(a_short_answer_needs_no_rest)
{
    ck_assert_uint_eq(read_pace_rest_until(500, 500), 500);
}
END_TEST

START_TEST(a_rest_ends_soon)
{
    ck_assert_uint_eq(read_pace_rest_until(0, 5000), 5000 + READ_REST_MAX_MS);
}
END_TEST

UNIT_MAIN("read_pace", nullptr, nullptr, {
    tcase_add_loop_test(tc, answers_take_a_quarter_of_the_time, 0, 8);
    tcase_add_test(tc, a_short_answer_needs_no_rest);
    tcase_add_test(tc, a_rest_ends_soon);
})
