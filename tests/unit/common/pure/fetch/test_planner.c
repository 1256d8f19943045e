#include "common/pure/fetch/planner.h"

#include "tests/support/unit.h"

constexpr unsigned START_MS = 100000;

static struct position at;

/* Far behind, for long enough that anti-entropy would have begun. */
static void setup(void)
{
    at = (struct position){.now_ms = START_MS + 5000,
                           .started_ms = START_MS,
                           .committed = 999,
                           .wanted = 1000,
                           .tip = 5000,
                           .has_asked = true};
}

START_TEST(a_short_gap_is_fetched_at_once)
{
    at.now_ms = at.polled_ms = START_MS;
    at.tip = at.committed + 64;
    ck_assert_int_eq(planner_way(&at), WAY_BLOCKS);
    ck_assert_uint_eq(planner_n_blocks(&at), RANGE_ASKED);
}
END_TEST

START_TEST(a_wide_gap_is_left_to_anti_entropy_while_it_works)
{
    at.now_ms = at.polled_ms = START_MS + 1000;
    ck_assert_int_eq(planner_way(&at), WAY_OFFERS);
    at.now_ms = at.fed_ms = START_MS + 9000;
    ck_assert_int_eq(planner_way(&at), WAY_OFFERS);
    at.now_ms = at.polled_ms = START_MS + 11000;
    ck_assert_int_eq(planner_way(&at), WAY_BLOCKS);
}
END_TEST

START_TEST(without_anti_entropy_consensus_fetches_a_wide_gap)
{
    at.now_ms = START_MS + 1000;
    ck_assert_int_eq(planner_way(&at), WAY_BLOCKS);
}
END_TEST

START_TEST(a_busy_node_fetches_only_the_bundles_that_it_lacks)
{
    at.is_busy = true;
    ck_assert_int_eq(planner_way(&at), WAY_PAUSE);
    at.wanted = at.committed - 2;
    ck_assert_int_eq(planner_way(&at), WAY_BLOCKS);
    ck_assert_uint_eq(planner_n_blocks(&at), 3);
    at.wanted = 1;
    ck_assert_uint_eq(planner_n_blocks(&at), RANGE_ASKED);
}
END_TEST

static const struct {
    uint32_t n;
    uint64_t tip, took_ms, next;
} ranges[] = {
    {RANGE_ASKED, 1000 + RANGE_ASKED, 10, 1000 + RANGE_ASKED},
    {RANGE_ASKED, 1000 + RANGE_ASKED - 1, 10, 0}, /* the last one */
    {RANGE_ASKED - 1, 5000, 10, 0},               /* an epoch may end here */
    {0, 5000, 10, 0},
    {RANGE_ASKED, 5000, 1000, 0}, /* another peer may be faster */
};

START_TEST(only_a_full_and_quick_range_is_followed_by_the_next)
{
    const struct wire_range range = {
        .from_height = 1000, .blocks = {.n = ranges[_i].n}, .tip_height = ranges[_i].tip};

    ck_assert_uint_eq(planner_next_height(&at, &range, at.now_ms - ranges[_i].took_ms),
                      ranges[_i].next);
}
END_TEST

START_TEST(a_range_that_has_filled_its_frame_is_followed_by_the_next)
{
    const struct wire_range range = {
        .from_height = 1000, .blocks = {.n = 4, .raw.size = 4 * MIB}, .tip_height = 5000};

    ck_assert_uint_eq(planner_next_height(&at, &range, at.now_ms - 400), 1004);
}
END_TEST

START_TEST(anti_entropy_is_waited_for_after_a_first_range_that_was_quick)
{
    at.now_ms = START_MS;
    at.has_asked = false;
    ck_assert_int_eq(planner_way(&at), WAY_BLOCKS);
    ck_assert_uint_eq(planner_n_blocks(&at), RANGE_ASKED);
    ck_assert(!planner_wants_offers(&at));
    at.has_asked = at.is_line_slow = true;
    ck_assert_int_eq(planner_way(&at), WAY_BLOCKS);
    ck_assert(!planner_wants_offers(&at));
    at.is_line_slow = false;
    ck_assert(planner_wants_offers(&at));
    ck_assert_int_eq(planner_way(&at), WAY_OFFERS);
    at.supply.n_pruned = 1;
    ck_assert_int_eq(planner_way(&at), WAY_BLOCKS);
    at.is_state_chosen = true;
    ck_assert_int_eq(planner_way(&at), WAY_STATE);
}
END_TEST

constexpr uint64_t DAY_MS = 86400000;

static const struct keeping new_all = {.is_all = true, .began_empty = true};
static const struct keeping fed_all = {.is_all = true, .n_blocks = 128, .began_empty = true};
static const struct keeping full_all = {.is_all = true, .n_blocks = 50000, .began_empty = true};
static const struct keeping old_all = {.is_all = true, .n_blocks = 1};
static const struct keeping by_size = {.n_blocks = 900, .age_ms = 9 * DAY_MS};
static const struct keeping recent = {
    .retention_ms = DAY_MS, .age_ms = DAY_MS - 1, .n_blocks = 900};
static const struct keeping expired = {.retention_ms = DAY_MS, .age_ms = DAY_MS, .n_blocks = 900};
static const struct keeping archived = {
    .is_all = true, .retention_ms = DAY_MS, .age_ms = DAY_MS, .n_blocks = 900};

/* Three peers, of which one may lie. */
static const struct {
    const struct keeping *keeping;
    uint32_t n_pruned, n_holders, n_unheard;
    uint32_t stalled_s;
    enum state_need need;
} needs[] = {
    /* All have pruned. */
    {&new_all, 3, 0, 0, 0, NEED_STATE},
    {&fed_all, 3, 0, 0, 0, NEED_STATE}, /* a liar's few true blocks do not hold it up */
    {&full_all, 3, 0, 0, 0, NEED_CONSENT},
    {&old_all, 3, 0, 0, 0, NEED_CONSENT},
    {&recent, 3, 0, 0, 0, NEED_CONSENT},
    {&archived, 3, 0, 0, 0, NEED_CONSENT},
    {&expired, 3, 0, 0, 0, NEED_STATE},
    {&by_size, 3, 0, 0, 0, NEED_STATE},
    /* One has the blocks, or only says so. */
    {&new_all, 2, 1, 0, 59, NEED_NO_STATE},
    {&new_all, 2, 1, 0, 60, NEED_STATE},
    {&recent, 2, 1, 0, 59, NEED_NO_STATE},
    {&old_all, 2, 1, 0, 60, NEED_CONSENT},
    {&by_size, 2, 1, 0, 0, NEED_STATE},
    /* One is away. */
    {&new_all, 2, 0, 1, 9, NEED_NO_STATE},
    {&new_all, 2, 0, 1, 10, NEED_STATE},
    {&expired, 2, 0, 1, 0, NEED_STATE},
    /* Only one says that it has pruned, or none. */
    {&by_size, 1, 2, 0, 3600, NEED_NO_STATE},
    {&by_size, 1, 0, 2, 9, NEED_NO_STATE},
    {&by_size, 1, 0, 2, 10, NEED_STATE},
    {&new_all, 0, 0, 3, 3600, NEED_NO_STATE},
};

START_TEST(a_state_replaces_no_block_that_the_node_keeps)
{
    at.keeping = *needs[_i].keeping;
    at.supply = (struct supply){1, needs[_i].n_pruned, needs[_i].n_holders, needs[_i].n_unheard,
                                UINT64_C(1000) * needs[_i].stalled_s};
    ck_assert_int_eq(planner_need(&at), needs[_i].need);
    at.is_state_allowed = true;
    ck_assert_int_eq(planner_need(&at), NEED_STATE);
    ck_assert_uint_eq(planner_state_height(&at), at.wanted);
}
END_TEST

START_TEST(only_many_blocks_that_would_be_pruned_anyway_are_skipped)
{
    const struct keeping *keepers[] = {&new_all, &archived, &recent, &by_size};

    at.supply = (struct supply){.n_faulty = 1, .n_holders = 3};
    at.keeping = expired;
    ck_assert_int_eq(planner_need(&at), NEED_NO_STATE);
    at.tip = 1000000;
    ck_assert_int_eq(planner_need(&at), NEED_SHORTCUT);
    ck_assert_uint_eq(planner_state_height(&at), at.committed + 10000); /* the tip may be a lie */
    for (size_t i = 0; i < N_ELEMENTS(keepers); i++) {
        at.keeping = *keepers[i];
        ck_assert_int_eq(planner_need(&at), NEED_NO_STATE);
    }
}
END_TEST

UNIT_MAIN("planner", setup, nullptr, {
    tcase_add_test(tc, a_short_gap_is_fetched_at_once);
    tcase_add_test(tc, a_wide_gap_is_left_to_anti_entropy_while_it_works);
    tcase_add_test(tc, without_anti_entropy_consensus_fetches_a_wide_gap);
    tcase_add_test(tc, a_range_that_has_filled_its_frame_is_followed_by_the_next);
    tcase_add_test(tc, anti_entropy_is_waited_for_after_a_first_range_that_was_quick);
    tcase_add_loop_test(tc, a_state_replaces_no_block_that_the_node_keeps, 0, N_ELEMENTS(needs));
    tcase_add_test(tc, only_many_blocks_that_would_be_pruned_anyway_are_skipped);
    tcase_add_test(tc, a_busy_node_fetches_only_the_bundles_that_it_lacks);
    tcase_add_loop_test(tc, only_a_full_and_quick_range_is_followed_by_the_next, 0,
                        N_ELEMENTS(ranges));
})
