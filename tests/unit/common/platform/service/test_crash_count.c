/* crash_count: a run that ends unasked counts, until the service is calm or is stopped. */
#include "common/platform/service/crash_count.h"
#include "tests/support/damage.h"
#include "tests/support/unit.h"

#include <stdio.h>

static char dir[] = "/tmp/test-crash-count-XXXXXX";
static char path[96];

static void begin(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
    (void)snprintf(path, sizeof(path), "%s/anti-entropy.crashes", dir);
}

static void end(void)
{
    (void)unlink(path);
    (void)rmdir(dir);
}

static uint32_t after(enum run_event event)
{
    struct crash_facts crashes[SERVICES_MAX];

    crash_count_note(dir, "anti-entropy", event);
    crash_count_read(dir, crashes);
    ck_assert_uint_eq(crashes[0].n_in_a_row, 0);
    ck_assert_str_eq(crashes[1].service, "anti-entropy");
    return crashes[1].n_in_a_row;
}

START_TEST(a_stop_ends_the_row)
{
    for (uint32_t i = 0; i < 5; i++)
        ck_assert_uint_eq(after(RUN_STARTED), i);
    ck_assert_uint_eq(after(RUN_STOPPED), 0);
    ck_assert_uint_eq(after(RUN_STARTED), 0);
}
END_TEST

START_TEST(a_long_run_ends_the_row_but_may_still_crash)
{
    ck_assert(after(RUN_STARTED) == 0 && after(RUN_STARTED) == 1 && after(RUN_STARTED) == 2);
    ck_assert_uint_eq(after(RUN_CALM), 0);
    ck_assert_uint_eq(after(RUN_STARTED), 1);
}
END_TEST

START_TEST(a_refused_start_changes_nothing)
{
    ck_assert(after(RUN_STARTED) == 0 && after(RUN_STARTED) == 1);
    ck_assert_uint_eq(after(RUN_REFUSED), 1);
    ck_assert_uint_eq(after(RUN_STARTED), 1);
}
END_TEST

START_TEST(a_damaged_file_counts_nothing)
{
    ck_assert(after(RUN_STARTED) == 0 && after(RUN_STARTED) == 1);
    damage_byte(path, 0);
    ck_assert_uint_eq(after(RUN_STARTED), 0);
}
END_TEST

static bool is_restarting_after(enum run_event event)
{
    (void)after(event);
    return crash_count_is_restarting(dir, "anti-entropy");
}

static void restart_by_plan(void)
{
    ck_assert(is_restarting_after(RUN_PLANNED));
    ck_assert(is_restarting_after(RUN_STOPPED));
    ck_assert(is_restarting_after(RUN_STARTED));
}

START_TEST(a_planned_restart_lasts_until_the_next_run_settles_or_ends)
{
    static const enum run_event ends[] = {RUN_SETTLED, RUN_STOPPED, RUN_REFUSED, RUN_STARTED};

    ck_assert(!is_restarting_after(RUN_STARTED));
    restart_by_plan();
    ck_assert(!crash_count_is_restarting(dir, "consensus"));
    ck_assert(!is_restarting_after(ends[_i]));
    ck_assert(!is_restarting_after(RUN_STARTED));
}
END_TEST

START_TEST(a_planned_restart_is_no_crash_but_a_crash_before_its_stop_is)
{
    (void)after(RUN_STARTED);
    restart_by_plan();
    ck_assert_uint_eq(after(RUN_PLANNED), 0);
    ck_assert_uint_eq(after(RUN_STARTED), 1);
    ck_assert(!crash_count_is_restarting(dir, "anti-entropy"));
}
END_TEST

START_TEST(a_run_that_was_never_ready_may_plan_a_restart)
{
    ck_assert(!is_restarting_after(RUN_STARTED) && is_restarting_after(RUN_PLANNED));
    ck_assert(is_restarting_after(RUN_STOPPED) && is_restarting_after(RUN_REFUSED));
    ck_assert(is_restarting_after(RUN_STARTED));
}
END_TEST

UNIT_MAIN("crash_count", begin, end, {
    tcase_add_test(tc, a_stop_ends_the_row);
    tcase_add_test(tc, a_long_run_ends_the_row_but_may_still_crash);
    tcase_add_test(tc, a_refused_start_changes_nothing);
    tcase_add_test(tc, a_damaged_file_counts_nothing);
    tcase_add_loop_test(tc, a_planned_restart_lasts_until_the_next_run_settles_or_ends, 0, 4);
    tcase_add_test(tc, a_planned_restart_is_no_crash_but_a_crash_before_its_stop_is);
    tcase_add_test(tc, a_run_that_was_never_ready_may_plan_a_restart);
})
