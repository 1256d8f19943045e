/* check_budget: a validator that floods is cut off, and one that votes is not. */
#include "tests/support/unit.h"

#include "services/consensus/peers/check_budget.h"

constexpr unsigned START_MS = 1000;

static struct check_budget budget;

static void fixture(void)
{
    budget = (struct check_budget){.paid_us = {0}};
}

/* Sends `n` messages, and returns how many of them are checked. */
static uint32_t flood(uint32_t peer, uint32_t n, uint64_t now_ms)
{
    uint32_t n_checked = 0;

    for (uint32_t i = 0; i < n && check_budget_allows(&budget, peer, now_ms); i++) {
        check_budget_charge(&budget, peer, now_ms);
        n_checked++;
    }
    return n_checked;
}

START_TEST(a_flood_is_cut_off)
{
    ck_assert_uint_eq(flood(1, 100000, START_MS), CHECKS_AT_ONCE);
    ck_assert_uint_eq(flood(1, 100000, START_MS), 0);
    ck_assert_uint_eq(flood(1, 100000, START_MS + 1000), CHECKS_PER_S);
    ck_assert_uint_eq(flood(2, 1, START_MS), 1);
}
END_TEST

START_TEST(who_votes_for_what_is_committed_is_never_cut_off)
{
    for (uint32_t i = 0; i < 10 * CHECKS_AT_ONCE; i++) {
        ck_assert_uint_eq(flood(1, CHECKS_BACK, START_MS), CHECKS_BACK);
        check_budget_give_back(&budget, 1);
    }
}
END_TEST

/* Else a validator could save up for a flood. */
START_TEST(nothing_is_saved_up)
{
    for (uint32_t i = 0; i < 2 * CHECKS_AT_ONCE; i++)
        check_budget_give_back(&budget, 1);
    ck_assert_uint_eq(flood(1, 100000, START_MS), CHECKS_AT_ONCE);
}
END_TEST

UNIT_MAIN("check_budget", fixture, nullptr, {
    tcase_add_test(tc, a_flood_is_cut_off);
    tcase_add_test(tc, who_votes_for_what_is_committed_is_never_cut_off);
    tcase_add_test(tc, nothing_is_saved_up);
})
