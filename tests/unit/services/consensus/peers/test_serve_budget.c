/* serve_budget: a validator that asks without end gets its share, and one that catches up does
 * not wait. */
#include "tests/support/unit.h"

#include "services/consensus/peers/serve_budget.h"

static const struct serve_cost large = {.n_reads = 1, .n_blocks = 1, .bytes = 4u * MIB};

static struct serve_budget budget;
static uint64_t now_ms;

static void fixture(void)
{
    budget = (struct serve_budget){.paid_us = {0}};
    now_ms = 3600000; /* an hour without requests earns nothing */
}

/* Validator 1 asks for a range every `gap_ms`, for ten seconds. Returns how many it gets. */
static uint32_t ask(const struct serve_cost *cost, uint64_t gap_ms)
{
    uint32_t n = 0;

    for (uint64_t end_ms = now_ms + 10000; now_ms < end_ms; now_ms += gap_ms) {
        if (!serve_budget_allows_range(&budget, 1, now_ms))
            continue;
        serve_budget_charge(&budget, 1, cost, now_ms);
        n++;
    }
    return n;
}

START_TEST(who_asks_without_end_gets_its_share)
{
    ck_assert_uint_eq(ask(&large, 1), (10 + 2) * 4);
    ck_assert_uint_eq(ask(&large, 1), 10 * 4);
}
END_TEST

START_TEST(a_read_that_finds_nothing_counts)
{
    ck_assert_uint_le(ask(&(struct serve_cost){.n_reads = 1}, 1), (10 + 2) * 513);
}
END_TEST

START_TEST(small_blocks_count_for_more_than_their_bytes)
{
    ck_assert_uint_le(ask(&(struct serve_cost){.n_blocks = 256}, 1), (10 + 2) * 64);
}
END_TEST

START_TEST(an_idle_node_gives_more_but_not_all)
{
    struct serve_cost idle = large;

    idle.is_idle = true;
    ck_assert_uint_eq(ask(&idle, 40), 250); /* all of 100 MiB a second */
    ck_assert_uint_le(ask(&idle, 1), (10 + 2) * 32);
}
END_TEST

START_TEST(a_busy_node_gives_thousands_of_small_blocks_a_second)
{
    const struct serve_cost small = {.n_reads = 1, .n_blocks = 128, .bytes = 128u * KIB};

    ck_assert_uint_eq(ask(&small, 20), 500);
}
END_TEST

START_TEST(ranges_leave_room_for_single_blocks_and_for_others)
{
    const struct serve_cost block = {.n_blocks = 1, .bytes = 31u * KIB};
    uint32_t n = 0;

    (void)ask(&large, 1);
    for (; n < 9999 && serve_budget_allows_block(&budget, 1, now_ms); n++)
        serve_budget_charge(&budget, 1, &block, now_ms);
    ck_assert_uint_ge(n, 256);
    ck_assert_uint_le(n, 513);
    ck_assert(serve_budget_allows_range(&budget, 2, now_ms));
}
END_TEST

UNIT_MAIN("serve_budget", fixture, nullptr, {
    tcase_add_test(tc, who_asks_without_end_gets_its_share);
    tcase_add_test(tc, a_read_that_finds_nothing_counts);
    tcase_add_test(tc, small_blocks_count_for_more_than_their_bytes);
    tcase_add_test(tc, an_idle_node_gives_more_but_not_all);
    tcase_add_test(tc, a_busy_node_gives_thousands_of_small_blocks_a_second);
    tcase_add_test(tc, ranges_leave_room_for_single_blocks_and_for_others);
})
