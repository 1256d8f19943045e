/* author_checks: one bad signature among many is found, wherever it stands and whoever checks it.
 */
#include "tests/support/unit.h"

#include "services/consensus/verify/author_checks.h"

static struct author_checks *checks;

static void start(void)
{
    ck_assert_int_eq(author_checks_start(&checks), APM_OK);
}

static void stop(void)
{
    author_checks_stop(&checks);
}

static bool is_first_byte_zero(const struct key *, struct span message, const struct sig *)
{
    return message.size == 1 && message.data[0] == 0;
}

static void add(bool is_good)
{
    author_checks_add(checks, &(struct author_check){.check = is_first_byte_zero,
                                                     .statement = {is_good ? 0 : 1},
                                                     .size = 1});
}

START_TEST(each_bad_one_is_found)
{
    for (uint32_t n = 1; n <= 16; n++) {
        for (uint32_t bad = 0; bad <= n; bad++) { /* n: none is */
            for (uint32_t i = 0; i < n; i++)
                add(i != bad);
            ck_assert_int_eq(author_checks_finish(checks), bad == n);
        }
    }
}
END_TEST

START_TEST(a_whole_range)
{
    for (uint32_t i = 0; i < RANGE_BLOCKS_MAX; i++)
        add(i != RANGE_BLOCKS_MAX - 1);
    ck_assert(!author_checks_finish(checks));
    for (uint32_t i = 0; i < RANGE_BLOCKS_MAX; i++)
        add(true);
    ck_assert(author_checks_finish(checks));
}
END_TEST

START_TEST(none_is_fine)
{
    ck_assert(author_checks_finish(checks));
    add(false);
    ck_assert(!author_checks_finish(checks));
    ck_assert(author_checks_finish(checks));
}
END_TEST

START_TEST(stops_with_work_left)
{
    for (uint32_t i = 0; i < RANGE_BLOCKS_MAX; i++)
        add(true);
}
END_TEST

UNIT_MAIN("author_checks", start, stop, {
    tcase_add_test(tc, each_bad_one_is_found);
    tcase_add_test(tc, a_whole_range);
    tcase_add_test(tc, none_is_fine);
    tcase_add_test(tc, stops_with_work_left);
})
