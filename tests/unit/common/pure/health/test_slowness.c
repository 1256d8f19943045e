/* What the verdict says of slow blocks, and of a slow node as their cause. */
#include "common/pure/health/verdict.h"
#include "tests/support/unit.h"

static struct facts facts;
static struct verdict verdict;

static void well(void)
{
    facts = (struct facts){.is_consensus_up = true, .n = 4, .silence_ms = 2000, .idle_ms = 6000};
    facts.committed_ms = AGE_NEVER;
    facts.stall_ms = 2000;
    for (uint32_t i = 0; i < facts.n; i++)
        facts.validators[i] = (struct validator_facts){.id = "n1", .hears = 15};
}

static enum health_level with_latency(uint64_t n, double p99_s)
{
    facts.n_latencies = n;
    facts.latency_p99_s = p99_s;
    verdict_reach(&facts, &verdict);
    return verdict.level;
}

START_TEST(slow_blocks_weigh)
{
    ck_assert_int_eq(with_latency(200, 0.5), LEVEL_HEALTHY);
    ck_assert_int_eq(with_latency(200, 0.6), LEVEL_DEGRADED);
    ck_assert_int_eq(with_latency(200, 2.1), LEVEL_CRITICAL);
    ck_assert_int_eq(with_latency(199, 2.1), LEVEL_HEALTHY);
}
END_TEST

/* One after the other, slow blocks are never many. */
START_TEST(a_few_blocks_count_if_half_of_them_are_slow)
{
    facts.latency_p50_s = 1.5;
    ck_assert_int_eq(with_latency(19, 2.1), LEVEL_HEALTHY);
    ck_assert_int_eq(with_latency(20, 2.1), LEVEL_DEGRADED);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, "half of the blocks"));
    facts.latency_p50_s = 2.1;
    ck_assert_int_eq(with_latency(199, 2.1), LEVEL_CRITICAL);
}
END_TEST

/* They are named as the cause of trouble, before it, and never alone. */
START_TEST(slow_votes_explain_trouble)
{
    facts.vote_write_s = 0.7;
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, 0);
    ck_assert_int_eq(with_latency(200, 0.6), LEVEL_DEGRADED);
    ck_assert_uint_eq(verdict.n, 2);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, "each of its votes waits 700 ms"));
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].command, "iostat"));
    facts.n_waiting = 1;
    facts.waiting_ms = 6001;
    verdict_reach(&facts, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, "n1 is slow"));
    facts.vote_write_s = 0.1;
    verdict_reach(&facts, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, "nothing is being decided"));
}
END_TEST

UNIT_MAIN("slowness", well, nullptr, {
    tcase_add_test(tc, slow_blocks_weigh);
    tcase_add_test(tc, a_few_blocks_count_if_half_of_them_are_slow);
    tcase_add_test(tc, slow_votes_explain_trouble);
})
