/* growth: the rate of the last day at most. */
#include "common/pure/health/growth.h"

#include "tests/support/unit.h"

constexpr uint64_t HOUR_MS = 3600000;

static struct growth growth;

static void fixture(void)
{
    growth = (struct growth){.has_samples = false};
}

static void cleanup(void)
{
}

START_TEST(there_is_no_rate_at_first)
{
    ck_assert_uint_eq(growth_rate(&growth).span_ms, 0);
    growth_add(&growth, (struct growth_sample){5 * GROWTH_DAY_MS, 1000});
    growth_add(&growth, (struct growth_sample){5 * GROWTH_DAY_MS + GROWTH_SPAN_MIN_MS - 1, 9000});
    ck_assert_uint_eq(growth_rate(&growth).span_ms, 0);
    growth_add(&growth, (struct growth_sample){5 * GROWTH_DAY_MS + HOUR_MS, 9000});
    ck_assert_uint_eq(growth_rate(&growth).bytes_per_day, 24 * 8000);
}
END_TEST

START_TEST(growth_that_has_ended_is_forgotten_within_a_day)
{
    for (uint64_t hour = 0; hour <= 100; hour++)
        growth_add(&growth, (struct growth_sample){hour * HOUR_MS, hour * 1000});
    ck_assert_uint_eq(growth_rate(&growth).bytes_per_day, 24000);
    for (uint64_t hour = 101; hour <= 124; hour++) {
        growth_add(&growth, (struct growth_sample){hour * HOUR_MS, 100000});
        ck_assert_uint_ge(growth_rate(&growth).span_ms, 12 * HOUR_MS);
    }
    ck_assert_uint_eq(growth_rate(&growth).bytes_per_day, 0);
}
END_TEST

START_TEST(what_shrinks_does_not_grow)
{
    growth_add(&growth, (struct growth_sample){0, 9000});
    growth_add(&growth, (struct growth_sample){HOUR_MS, 1000});
    ck_assert_uint_eq(growth_rate(&growth).span_ms, HOUR_MS);
    ck_assert_uint_eq(growth_rate(&growth).bytes_per_day, 0);
}
END_TEST

UNIT_MAIN("growth", fixture, cleanup, {
    tcase_add_test(tc, there_is_no_rate_at_first);
    tcase_add_test(tc, growth_that_has_ended_is_forgotten_within_a_day);
    tcase_add_test(tc, what_shrinks_does_not_grow);
})
