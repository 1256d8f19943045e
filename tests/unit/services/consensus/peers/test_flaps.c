#include "services/consensus/peers/flaps.h"
#include "tests/support/unit.h"

static struct flaps flaps;
static uint64_t now_ms;

static void reset(void)
{
    flaps = (struct flaps){.n = 0};
    now_ms = 1000;
}

static void come_back(uint32_t n_times, uint64_t period_ms)
{
    for (uint32_t i = 0; i < n_times; i++)
        flaps_note_return(&flaps, now_ms += period_ms);
}

START_TEST(the_fourth_return_is_flapping_until_the_validator_stays)
{
    come_back(3, 20000);
    ck_assert_uint_eq(flaps_count(&flaps, now_ms), 0);
    come_back(1, 20000);
    ck_assert_uint_eq(flaps_count(&flaps, now_ms + 29999), 4);
    ck_assert_uint_eq(flaps_count(&flaps, now_ms + 30000), 0);
    come_back(40, 20000);
    ck_assert_uint_eq(flaps_count(&flaps, now_ms), 44);
}
END_TEST

START_TEST(rare_returns_are_not)
{
    come_back(10, 101000);
    ck_assert_uint_eq(flaps_count(&flaps, now_ms), 0);
}
END_TEST

START_TEST(an_earlier_series_is_forgotten)
{
    come_back(10, 5000);
    come_back(1, FLAPS_PERIOD_MS + 1);
    come_back(2, 5000);
    ck_assert_uint_eq(flaps_count(&flaps, now_ms), 0);
    come_back(1, 5000);
    ck_assert_uint_eq(flaps_count(&flaps, now_ms), 4);
}
END_TEST

UNIT_MAIN("flaps", reset, nullptr, {
    tcase_add_test(tc, the_fourth_return_is_flapping_until_the_validator_stays);
    tcase_add_test(tc, rare_returns_are_not);
    tcase_add_test(tc, an_earlier_series_is_forgotten);
})
