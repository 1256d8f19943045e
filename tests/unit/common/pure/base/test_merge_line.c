#include "common/pure/base/merge_line.h"

#include "tests/support/unit.h"

constexpr unsigned NOW = 100000;

START_TEST(only_a_busy_caller_waits_for_a_merge)
{
    struct merge_line line = {.n_waiting = 1, .n_under_way = MERGE_UNDER_WAY - 1};

    merge_line_answer(&line, MERGE_CROWD - 1, NOW);
    merge_line_greet(&line, NOW);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW);
    line.n_under_way = MERGE_UNDER_WAY;
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW + MERGE_WAIT_MS);
    line.n_under_way = 1000;
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW + MERGE_WAIT_MS);
    line.n_waiting = MERGE_EVENTS_MAX;
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW);
}
END_TEST

START_TEST(a_crowd_leaves_when_its_last_caller_is_back)
{
    struct merge_line line = {0};

    merge_line_answer(&line, 10, NOW);
    merge_line_answer(&line, 20, NOW);
    for (uint32_t i = 1; i <= 30; i++) {
        merge_line_greet(&line, NOW);
        ck_assert_uint_eq(merge_line_due_ms(&line, NOW), i < 30 ? NOW + MERGE_WAIT_MS : NOW);
    }
}
END_TEST

START_TEST(a_slow_or_absent_crowd_delays_little)
{
    struct merge_line line = {0};

    merge_line_answer(&line, 64, NOW);
    for (uint64_t now_ms = NOW; now_ms < NOW + 20; now_ms++)
        merge_line_greet(&line, now_ms);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW + MERGE_CROWD_WAIT_MS);

    merge_line_greet(&line, NOW + 30);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW + 30), NOW + 30);

    merge_line_answer(&line, 64, NOW + 40);
    merge_line_answer(&line, MERGE_CROWD, NOW + 50);
    ck_assert_uint_eq(line.n_expected, MERGE_CROWD);
}
END_TEST

START_TEST(a_crowd_gets_as_long_as_its_bundle_took)
{
    static const struct {
        uint64_t took_ms, wait_ms;
    } cases[] = {{1, 5}, {9, 9}, {300, 12}};
    struct merge_line line = {0};

    merge_line_depart(&line, 64, NOW - cases[_i].took_ms);
    merge_line_answer(&line, 64, NOW);
    for (uint64_t now_ms = NOW; now_ms < NOW + 20; now_ms++)
        merge_line_greet(&line, now_ms);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW + cases[_i].wait_ms);
    line.n_urgent = 1;
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW + 5);
}
END_TEST

START_TEST(a_busy_key_waits_for_its_last_crowd)
{
    struct merge_line line = {.n_waiting = 1, .n_under_way = 1, .n_merged = MERGE_BUSY - 1};

    merge_line_depart(&line, MERGE_CROWD, NOW);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW + 1), NOW + 1);
    line.n_merged = MERGE_BUSY;
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW + 1), NOW + MERGE_BUSY_WAIT_MS);

    line.n_merged = line.n_under_way = 0;
    merge_line_answer(&line, MERGE_BUSY, NOW + 10);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW + 1), NOW + 10 + 10 / 2);
    for (uint32_t i = 0; i < MERGE_BUSY; i++)
        merge_line_greet(&line, NOW + 10);
    ck_assert_uint_le(merge_line_due_ms(&line, NOW + 1), NOW + 10);
}
END_TEST

START_TEST(the_wait_of_a_busy_key_is_bounded)
{
    struct merge_line line = {.n_waiting = 1, .n_under_way = 1, .n_merged = MERGE_BUSY};

    merge_line_depart(&line, MERGE_BUSY, NOW + 10);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW), NOW + MERGE_BUSY_WAIT_MS);
    line.n_urgent = 1;
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW + 10), NOW + 10 + MERGE_CROWD_WAIT_MS);

    line.n_urgent = 0; /* the crowd is stuck, and single calls pass it */
    merge_line_depart(&line, 1, NOW + 100);
    ck_assert_uint_eq(merge_line_due_ms(&line, NOW + 101), NOW + 101);
}
END_TEST

UNIT_MAIN("merge_line", nullptr, nullptr, {
    tcase_add_test(tc, only_a_busy_caller_waits_for_a_merge);
    tcase_add_test(tc, a_crowd_leaves_when_its_last_caller_is_back);
    tcase_add_test(tc, a_slow_or_absent_crowd_delays_little);
    tcase_add_loop_test(tc, a_crowd_gets_as_long_as_its_bundle_took, 0, 3);
    tcase_add_test(tc, a_busy_key_waits_for_its_last_crowd);
    tcase_add_test(tc, the_wait_of_a_busy_key_is_bounded);
})
