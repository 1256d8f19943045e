/* Which proposals of anchors a validator accepts. Each test spoils a good one. */

#include "services/anti-entropy/agreement/judge.h"
#include "tests/support/anchor_rig.h"

static struct payload_ObservationsAnchored anchor;
static struct wire_feed_cut cut;
static struct anchor_proposal proposal;

/* The cut lists only the feed of n1, of which 5 records are anchored and 9 are here. */
static void list(uint64_t size, uint64_t flags, uint32_t signer)
{
    static uint8_t bytes[CUT_FEED_BYTES_MAX];
    static struct span item;
    const struct feed_name name = {text("acme"), text("n1"), 1};
    uint8_t head[FEED_HEAD_BYTES_MAX];

    item = span_of(bytes,
                   cut_feed_encode(signed_head(&name, size, signer, head), flags, false, bytes));
    cut.feeds = (struct blobs){.n = 1, .items = &item};
}

static void reset(void)
{
    rig_reset();
    add_feed(0, 2, 4);
    add_feed(1, 5, 9);
    anchor =
        (struct payload_ObservationsAnchored){.number = 4, .follows = {{3}}, .time_ms = WALL_MS};
    cut = (struct wire_feed_cut){
        .base = {{3}}, .horizon_ms = base.horizon_ms, .validators = view.validators};
    proposal = (struct anchor_proposal){.anchor = &anchor,
                                        .cut = &cut,
                                        .proposer = 1,
                                        .came_ms = NOW_MS,
                                        .own_omitted_ms = UINT64_MAX};
    list(9, 0, 1);
}

static void expect_good(void)
{
    ck_assert_uint_eq(judge_anchor(&view, &proposal).verdict, ANCHOR_GOOD);
}

/* Goes back to the good proposal afterwards. */
static void expect_bad(const char *words, uint64_t author)
{
    const struct anchor_judgement judgement = judge_anchor(&view, &proposal);

    ck_assert_uint_eq(judgement.verdict, ANCHOR_BAD);
    ck_assert_msg(strstr(judgement.flaw, words) != nullptr, "%s", judgement.flaw);
    ck_assert_uint_eq(judgement.author, author);
    reset();
}

START_TEST(it_continues_this_nodes_anchor)
{
    expect_good();
    anchor.follows.b[0]++;
    expect_bad("another anchor", 0);
    cut.base.b[0]++;
    expect_bad("another anchor", 0);
    cut.validators.size -= 8;
    expect_bad("other validators", 0);
    space_set_add(&view.joint.all, text("acme"));
    expect_bad("joint", 0);
    space_set_add(&proposal.joint.founded, text("acme"));
    expect_bad("joint", 0);
    feeds[1].is_premature = true;
    expect_bad("without cause", feeds[1].author);
    proposal.is_sealed = true;
    expect_bad("rules", 0);
    view.needs_sealed_cuts = true;
    expect_bad("rules", 0);
    view.needs_sealed_cuts = proposal.is_sealed = true;
    expect_good();
}
END_TEST

START_TEST(missing_records_get_time_to_arrive)
{
    proposal.lacking_author = mark(2);
    expect_bad("not here", mark(2));
    proposal.lacking_author = mark(2);
    proposal.may_arrive = true;
    view.now_ms += 4999;
    ck_assert_uint_eq(judge_anchor(&view, &proposal).verdict, ANCHOR_EARLY);
    view.now_ms++;
    expect_bad("not here", mark(2));
}
END_TEST

START_TEST(its_time_is_near)
{
    anchor.time_ms += 60000;
    expect_good();
    anchor.time_ms++;
    expect_bad("its time", 0);
    view.draft_ms = 100;
    feeds[1].unanchored_bytes = feeds[2].unanchored_bytes = 7000;
    anchor.time_ms -= 60807;
    expect_good();
    anchor.time_ms--;
    expect_bad("its time", 0);
}
END_TEST

START_TEST(its_horizon_voids_nothing_early)
{
    cut.horizon_ms--;
    expect_bad("horizon", 0);
    cut.horizon_ms = WALL_MS - HOUR_MS;
    expect_good();
    cut.horizon_ms++;
    expect_bad("horizon", 0);
    anchor.unanimous = 1;
    cut.horizon_ms = WALL_MS - 360000;
    expect_good();
    proposal.own_omitted_ms = WALL_MS - 1;
    expect_bad("horizon", 0);
}
END_TEST

START_TEST(it_extends_open_feeds_by_signed_heads)
{
    list(6, 0, 1);
    expect_good();
    list(6, 0, 2);
    expect_bad("without cause", mark(1));
    list(5, 0, 1);
    expect_bad("without cause", mark(1));
    view.n_feeds = 1;
    expect_bad("without cause", mark(1));
    feeds[1].is_retired = true;
    expect_bad("without cause", mark(1));
    feeds[1].is_closed = true;
    expect_bad("without cause", mark(1));
    feed_keys.n = 0; /* a stored head was verified when it came */
    expect_good();
    feed_keys_add(&feed_keys, "n1", &keys[2]);
    feed_keys_add(&feed_keys, "n1", &keys[1]);
    list(6, 0, 2); /* a former key */
    expect_good();
}
END_TEST

START_TEST(only_an_old_fork_is_closed)
{
    list(6, ANCHORED_CLOSED, 1);
    expect_bad("without cause", mark(1));
    list(6, ANCHORED_CLOSED, 1);
    feeds[1].fork_at = 7;
    feeds[1].forked_ms = NOW_MS - 8000;
    expect_good();
    feeds[1].forked_ms++;
    expect_bad("without cause", mark(1));
}
END_TEST

START_TEST(only_the_author_retires_its_telemetry)
{
    proposal.proposer = 2;
    expect_good();
    list(5, ANCHORED_OLDEST | ANCHORED_UNMOVED, 1);
    expect_bad("without cause", mark(1));
    list(5, ANCHORED_OLDEST | ANCHORED_UNMOVED, 1);
    expect_good();
    feeds[1].is_telemetry = false;
    expect_bad("without cause", mark(1));
}
END_TEST

START_TEST(own_records_outside_the_cut_are_found)
{
    ck_assert_uint_eq(judge_first_omitted(&view, &cut, &feeds[0]), 3);
    view.self = 1;
    ck_assert_uint_eq(judge_first_omitted(&view, &cut, &feeds[0]), 0);
    ck_assert_uint_eq(judge_first_omitted(&view, &cut, &feeds[1]), 0);
    list(8, 0, 1);
    ck_assert_uint_eq(judge_first_omitted(&view, &cut, &feeds[1]), 9);
    list(9, ANCHORED_UNMOVED, 1);
    ck_assert_uint_eq(judge_first_omitted(&view, &cut, &feeds[1]), 6);
    feeds[1].has_new_records = false;
    ck_assert_uint_eq(judge_first_omitted(&view, &cut, &feeds[1]), 0);
}
END_TEST

UNIT_MAIN("anchor_judge", reset, nullptr, {
    tcase_add_test(tc, it_continues_this_nodes_anchor);
    tcase_add_test(tc, missing_records_get_time_to_arrive);
    tcase_add_test(tc, its_time_is_near);
    tcase_add_test(tc, its_horizon_voids_nothing_early);
    tcase_add_test(tc, it_extends_open_feeds_by_signed_heads);
    tcase_add_test(tc, only_an_old_fork_is_closed);
    tcase_add_test(tc, only_the_author_retires_its_telemetry);
    tcase_add_test(tc, own_records_outside_the_cut_are_found);
})
