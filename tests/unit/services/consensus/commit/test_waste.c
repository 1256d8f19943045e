/* waste: accidents are forgiven, a leader that goes on is not. */
#include "tests/support/unit.h"

#include "services/consensus/commit/waste.h"

constexpr uint64_t HOUR_MS = 3600000;
constexpr uint64_t START_MS = 1000 * HOUR_MS; /* time without waste earns nothing */

static const struct wasted large = {4, 4 * (MIB - WASTE_BUNDLE_BYTES)}, small = {1024, 0};
static struct waste waste;

static void fixture(void)
{
    waste = (struct waste){.paid_us = {0}};
}

/* How many blocks of validator 1 pass, up to a thousand. */
static uint32_t n_forgiven(const struct wasted *wasted, uint64_t gap_ms)
{
    uint32_t n = 0;

    while (n < 1000 && !waste_charge(&waste, 1, wasted, START_MS + n * gap_ms))
        n++;
    return n;
}

START_TEST(large_and_small_bundles_use_up_the_allowance)
{
    ck_assert_uint_eq(n_forgiven(_i == 0 ? &large : &small, 10), WASTE_BYTES_MAX / (4 * MIB));
}
END_TEST

START_TEST(rare_accidents_never_add_up)
{
    ck_assert_uint_eq(n_forgiven(&large, HOUR_MS / 8), 1000);
}
END_TEST

START_TEST(only_its_own_wasteful_blocks_count_against_a_leader)
{
    (void)n_forgiven(&large, 0);
    ck_assert(!waste_charge(&waste, 2, &large, START_MS));
    ck_assert(!waste_charge(&waste, 1, &(struct wasted){0, 0}, START_MS));
    ck_assert(waste_charge(&waste, 1, &(struct wasted){1, 200}, START_MS));
}
END_TEST

START_TEST(the_allowance_is_whole_after_a_rewind)
{
    ck_assert(!waste_charge(&waste, 1, &large, START_MS + 24 * HOUR_MS));
    ck_assert(!waste_charge(&waste, 1, &large, START_MS));
}
END_TEST

UNIT_MAIN("waste", fixture, nullptr, {
    tcase_add_loop_test(tc, large_and_small_bundles_use_up_the_allowance, 0, 2);
    tcase_add_test(tc, the_allowance_is_whole_after_a_rewind);
    tcase_add_test(tc, rare_accidents_never_add_up);
    tcase_add_test(tc, only_its_own_wasteful_blocks_count_against_a_leader);
})
