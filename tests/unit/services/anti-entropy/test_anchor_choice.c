/* Which feeds and which horizon a node proposes. */

#include "services/anti-entropy/agreement/choice.h"
#include "tests/support/anchor_rig.h"

constexpr unsigned LEFT_OUT = 99;

static struct blame blame;
static struct cut_choice choice;

static void reset(void)
{
    rig_reset();
    memset(&blame, 0, sizeof(blame));
}

static uint64_t flags_of(uint32_t feed)
{
    memset(&choice, 0, sizeof(choice));
    choice_of_cut(&view, &blame, &choice);
    return choice.feeds[feed].is_chosen ? choice.feeds[feed].flags : LEFT_OUT;
}

START_TEST(a_cut_has_the_news_of_authors_without_setbacks)
{
    add_feed(1, 1, 2);
    add_feed(2, 1, 2);
    add_feed(2, 2, 2);
    feeds[3] = feeds[0]; /* beyond the view */
    ck_assert_uint_eq(flags_of(0), 0);
    ck_assert_uint_eq(flags_of(2), LEFT_OUT);
    ck_assert_uint_eq(flags_of(3), LEFT_OUT);
    ck_assert_uint_eq(choice.n, 2);
    blame_add(&blame, mark(1));
    ck_assert_uint_eq(flags_of(0), LEFT_OUT);
    ck_assert_uint_eq(flags_of(1), 0);
}
END_TEST

START_TEST(a_fork_is_closed_further_and_further_back)
{
    add_feed(1, 1, 200000)->fork_at = 100000;
    add_feed(1, 1, 20)->fork_at = 10;
    add_feed(1, 20, 20)->fork_at = 10;
    for (uint64_t n = 1, back = 1; n < 12; n++) {
        blame_add(&blame, mark(1));
        feeds[0].forked_ms = NOW_MS - 10000; /* the signers would not close it yet */
        ck_assert_uint_eq(flags_of(0), 0);
        feeds[0].forked_ms--;
        ck_assert_uint_eq(flags_of(0), n < 3 ? 0 : ANCHORED_CLOSED);
        ck_assert_uint_eq(flags_of(2), LEFT_OUT);
        if (n < 3)
            continue;
        ck_assert_uint_eq(choice.feeds[0].size_max, n == 11 ? 0 : 100000 - back);
        ck_assert_uint_eq(choice.feeds[1].size_max, n > 4 ? 0 : 10 - back);
        back *= 4;
    }
    blame_add(&blame, mark(1));
    ck_assert_uint_eq(flags_of(0), LEFT_OUT);
    blame_note_anchor(&blame, &view);
    ck_assert_uint_eq(flags_of(0), 0);
}
END_TEST

START_TEST(setbacks_outlast_an_anchor_only_with_a_fork)
{
    add_feed(1, 5, 9)->fork_at = 6;
    add_feed(2, 5, 9)->fork_at = 5;
    add_feed(3, 5, 9)->fork_at = 6;
    view.n_feeds = 2;
    for (uint32_t i = 0; i < 4; i++)
        blame_add(&blame, mark(i));
    blame_note_anchor(&blame, &view);
    for (uint32_t i = 0; i < 4; i++)
        ck_assert_uint_eq(blame_count(&blame, mark(i)), i == 1);
}
END_TEST

START_TEST(invented_authors_cannot_overflow_the_setbacks)
{
    struct {
        struct blame table;
        struct blamed_author behind;
    } guarded = {.behind = {7777, 7}};

    for (uint64_t author = 0; author < 2 * VALIDATORS_MAX; author++) {
        blame_add(&guarded.table, author);
        ck_assert_uint_eq(blame_count(&guarded.table, author),
                          author > 0 && author <= VALIDATORS_MAX);
    }
    blame_note_anchor(&guarded.table, &view);
    ck_assert_uint_eq(guarded.behind.n, 7);
}
END_TEST

START_TEST(authors_share_a_small_cut_and_their_feeds_take_turns)
{
    bool was_chosen[4] = {false};

    while (view.n_feeds < 4)
        add_feed(1, 1, 2);
    add_feed(2, 1, 2);
    while (view.n_feeds < 10)
        add_feed(2, 2, 2);
    view.cut_bytes_max = 2 * (feeds[0].head.size + CUT_FEED_EXTRA_BYTES);
    for (; base.number < 20; base.number++) {
        ck_assert_uint_eq(flags_of(4), 0);
        ck_assert_uint_eq(choice.n, 2);
        uint32_t n = 0;
        for (uint32_t i = 0; i < 4; i++) {
            was_chosen[i] |= choice.feeds[i].is_chosen;
            n += choice.feeds[i].is_chosen;
        }
        ck_assert_uint_eq(n, 1);
    }
    ck_assert(memchr(was_chosen, false, sizeof(was_chosen)) == nullptr);
    view.cut_bytes_max = MIB;
    while (view.n_feeds < RIG_FEEDS)
        add_feed(3, 1, 2);
    ck_assert_uint_eq(flags_of(4), 0);
    ck_assert_uint_eq(choice.n, 512);
}
END_TEST

/* This node has 65 anchored feeds. Only the first two share a namespace. */
static void add_many(void)
{
    rig_reset();
    for (uint32_t i = 0; i < 65; i++)
        add_feed(0, 1, 1)->space = i > 1 ? i : 1;
}

static void expect_retiring(bool is_expected)
{
    ck_assert_uint_eq(choice_may_retire(&view), is_expected);
    ck_assert_uint_eq(flags_of(1), is_expected ? ANCHORED_OLDEST | ANCHORED_UNMOVED : LEFT_OUT);
}

START_TEST(the_newest_anchored_feed_retires_the_earlier_ones)
{
    bool *const conditions[] = {&feeds[0].is_matched, &feeds[0].has_new_records,
                                &feeds[1].is_matched, &feeds[1].is_telemetry, &feeds[9].is_retired};

    add_many();
    expect_retiring(true);
    ck_assert_uint_eq(choice.n, 1);
    for (size_t i = 0; i < N_ELEMENTS(conditions); i++) {
        *conditions[i] = !*conditions[i];
        expect_retiring(false);
        *conditions[i] = !*conditions[i];
    }
    feeds[1].has_new_records = true;
    ck_assert_uint_eq(flags_of(1), ANCHORED_OLDEST);
    feeds[1].has_new_records = false;
    add_feed(0, 0, 0)->space = 1;
    expect_retiring(true);
    feeds[0].is_retired = true;
    expect_retiring(false);
    feeds[0].is_retired = false;
    feeds[65].anchored_size = 1;
    ck_assert_uint_eq(flags_of(1), LEFT_OUT);
    ck_assert_uint_eq(flags_of(65), ANCHORED_OLDEST | ANCHORED_UNMOVED);
}
END_TEST

START_TEST(only_own_feeds_count_for_retirement)
{
    add_many();
    view.n_feeds--;
    expect_retiring(false);
    add_feed(1, 1, 1);
    expect_retiring(false);
    add_feed(0, 1, 1)->space = 100;
    add_feed(0, 1, 1)->space = 101;
    add_feed(0, 1, 1)->space = 102;
    feeds[0].author = mark(1);
    expect_retiring(false);
    feeds[1].author = mark(1);
    add_feed(1, 0, 1);
    expect_retiring(false);
    add_feed(0, 0, 1); /* it has to be anchored before it can retire others */
    ck_assert(choice_may_retire(&view));
    view.n_feeds--;
    ck_assert(!choice_may_retire(&view));
}
END_TEST

static void expect_horizon(enum horizon_aim aim, uint64_t left_ms, uint64_t age_ms, bool by_all)
{
    const struct horizon_choice horizon =
        choice_of_horizon(view_horizon_facts(&view, left_ms), aim);

    ck_assert_uint_eq(horizon.ms, WALL_MS - age_ms);
    ck_assert_uint_eq(horizon.is_unanimous, by_all);
}

START_TEST(the_horizon_keeps_a_margin_for_the_signers)
{
    expect_horizon(HORIZON_BY_ALL, UINT64_MAX, 367000, true);
    expect_horizon(HORIZON_BY_ALL, WALL_MS - 100000, 465000, true);
    expect_horizon(HORIZON_BY_ALL, 0, HOUR_MS + 2000, false);
    expect_horizon(HORIZON_BY_QUORUM, UINT64_MAX, HOUR_MS + 2000, false);
    expect_horizon(HORIZON_STAYS, UINT64_MAX, 2 * HOUR_MS, false);
    for (uint64_t age_ms = 0; age_ms <= 3000; age_ms += 1000) {
        base.horizon_ms = WALL_MS - age_ms;
        expect_horizon(HORIZON_BY_ALL, UINT64_MAX, age_ms, false);
    }
    base.horizon_ms = WALL_MS + 1;
    expect_horizon(HORIZON_STAYS, UINT64_MAX, 2000, false);
}
END_TEST

UNIT_MAIN("anchor_choice", reset, nullptr, {
    tcase_add_test(tc, a_cut_has_the_news_of_authors_without_setbacks);
    tcase_add_test(tc, a_fork_is_closed_further_and_further_back);
    tcase_add_test(tc, setbacks_outlast_an_anchor_only_with_a_fork);
    tcase_add_test(tc, invented_authors_cannot_overflow_the_setbacks);
    tcase_add_test(tc, authors_share_a_small_cut_and_their_feeds_take_turns);
    tcase_add_test(tc, the_newest_anchored_feed_retires_the_earlier_ones);
    tcase_add_test(tc, only_own_feeds_count_for_retirement);
    tcase_add_test(tc, the_horizon_keeps_a_margin_for_the_signers);
})
