/* When a node calls for an anchor, and that an idle one stops calling. */

#include "services/anti-entropy/agreement/need.h"
#include "tests/support/anchor_rig.h"

static struct anchor_need need;

static void reset(void)
{
    rig_reset();
    need = (struct anchor_need){.new_records_ms = 0};
}

/* So long after the last anchor. */
static enum anchor_reason after(uint64_t ms)
{
    view.now_ms = NOW_MS + ms;
    return need_of_anchor(&need, &view);
}

static void expect_from(uint64_t ms, enum anchor_reason reason)
{
    ck_assert_uint_eq(after(ms - 1), ANCHOR_NOT_NEEDED);
    ck_assert_uint_eq(after(ms), reason);
}

START_TEST(news_waits_for_the_interval)
{
    add_feed(1, 5, 5);
    add_feed(1, 5, 6);
    view.n_feeds = 1;
    ck_assert_uint_eq(after(HOUR_MS), ANCHOR_NOT_NEEDED);
    ck_assert_uint_eq(need.new_records_ms, 0);
    view.n_feeds = 2;
    ck_assert_uint_eq(after(2 * HOUR_MS), ANCHOR_NOT_NEEDED);
    expect_from(2 * HOUR_MS + INTERVAL_MS, ANCHOR_FOR_NEW_RECORDS);
    need_note_anchor(&need);
    ck_assert_uint_eq(after(3 * HOUR_MS), ANCHOR_NOT_NEEDED);
}
END_TEST

START_TEST(a_hand_over_is_anchored_after_a_second)
{
    view.needs_sealed_cuts = view.is_ledger_sealed = view.is_current = true;
    view.joint_ms = NOW_MS;
    space_set_add(_i == 0 ? &view.joint.all : &view.base_joint, text("acme"));
    expect_from(1000, ANCHOR_FOR_SWITCH);
    view.is_current = false; /* consensus may not have told the joint namespaces yet */
    ck_assert_uint_eq(after(1000), ANCHOR_NOT_NEEDED);
    view.is_current = true;
    view.base_joint = view.joint.all;
    ck_assert_uint_eq(after(1000), ANCHOR_NOT_NEEDED);
}
END_TEST

START_TEST(a_request_lasts_until_its_time_or_an_anchor)
{
    need.wanted_until_ms = NOW_MS + 10;
    ck_assert_uint_eq(after(9), ANCHOR_FOR_REQUEST);
    ck_assert_uint_eq(after(10), ANCHOR_NOT_NEEDED);
    need_note_anchor(&need);
    ck_assert_uint_eq(after(9), ANCHOR_NOT_NEEDED);
}
END_TEST

START_TEST(only_an_unsettled_fork_is_urgent)
{
    add_feed(1, 5, 9)->fork_at = 5;
    add_feed(2, 5, 5)->fork_at = 6;
    ck_assert_uint_eq(after(0), ANCHOR_NOT_NEEDED);
    feeds[0].fork_at = 6;
    ck_assert_uint_eq(after(0), ANCHOR_FOR_FORK);
}
END_TEST

START_TEST(own_telemetry_fills_the_retention)
{
    add_feed(0, 1, 2)->unanchored_bytes = MIB / 2;
    add_feed(1, 1, 2)->unanchored_bytes = MIB;
    add_feed(0, 1, 2)->unanchored_bytes = MIB;
    feeds[2].is_telemetry = false;
    feeds[3] = feeds[0]; /* beyond the view */
    ck_assert_uint_eq(after(0), ANCHOR_NOT_NEEDED);
    feeds[0].unanchored_bytes++;
    ck_assert_uint_eq(after(0), ANCHOR_FOR_ROOM);
    view.history_bytes_max = KIB;
    feeds[0].unanchored_bytes = 256 * KIB;
    ck_assert_uint_eq(after(0), ANCHOR_NOT_NEEDED);
}
END_TEST

START_TEST(refused_writes_cause_an_anchor_only_if_it_frees_room)
{
    add_feed(0, 1, 2)->unanchored_bytes = MIB / 8 + 1;
    view.drops_history = true;
    ck_assert_uint_eq(after(9000), ANCHOR_NOT_NEEDED);
    view.is_short_of_room = true;
    view.draft_ms = 100;
    expect_from(5800, ANCHOR_FOR_ROOM);
    view.drops_history = false;
    ck_assert_uint_eq(after(9000), ANCHOR_NOT_NEEDED);
    view.drops_history = true;
    feeds[0].unanchored_bytes--;
    ck_assert_uint_eq(after(9000), ANCHOR_NOT_NEEDED);
    base.number = 0; /* no horizon moves before the first anchor */
    ck_assert_uint_eq(after(9000), ANCHOR_FOR_ROOM);
}
END_TEST

START_TEST(many_feeds_are_retired)
{
    while (view.n_feeds < 65)
        add_feed(0, 1, 1);
    ck_assert_uint_eq(after(0), ANCHOR_FOR_RETIREMENT);
}
END_TEST

START_TEST(an_open_anchor_is_replaced_under_rules_5)
{
    view.needs_sealed_cuts = true;
    ck_assert_uint_eq(after(0), ANCHOR_FOR_PROOFS);
    view.is_ledger_sealed = true;
    ck_assert_uint_eq(after(0), ANCHOR_NOT_NEEDED);
    view.is_ledger_sealed = false;
    view.ledger_number = 0;
    ck_assert_uint_eq(after(0), ANCHOR_NOT_NEEDED);
}
END_TEST

START_TEST(a_pruned_anchor_is_replaced)
{
    view.is_ledger_pruned = true;
    expect_from(30000, ANCHOR_FOR_PROOFS);
    view.interval_ms = 3000;
    expect_from(3000, ANCHOR_FOR_PROOFS);
}
END_TEST

START_TEST(expiry_needs_a_horizon_that_can_be_signed)
{
    view.expiry_ms = WALL_MS - HOUR_MS - 2000;
    expect_from(INTERVAL_MS, ANCHOR_FOR_EXPIRY);
    view.expiry_ms++;
    expect_from(INTERVAL_MS, ANCHOR_IF_ALL_ANSWER);
    view.do_all_answer = true;
    expect_from(INTERVAL_MS, ANCHOR_FOR_EXPIRY);
    view.expiry_ms = WALL_MS - 300000;
    ck_assert_uint_eq(after(HOUR_MS), ANCHOR_NOT_NEEDED);
    base.horizon_ms = view.expiry_ms; /* and it cannot move yet */
    ck_assert_uint_eq(after(HOUR_MS), ANCHOR_NOT_NEEDED);
}
END_TEST

START_TEST(unanchored_entries_expire_when_room_is_short)
{
    view.horizon_delay_ms = 30000;
    view.is_short_of_room = true;
    ck_assert_uint_eq(after(9000), ANCHOR_NOT_NEEDED);
    add_feed(1, 1, 2);
    ck_assert_uint_eq(after(10000), ANCHOR_NOT_NEEDED);
    expect_from(10000 + 32000, ANCHOR_FOR_EXPIRY);
    view.expiry_ms = WALL_MS - 32000;
    ck_assert_uint_eq(after(10000), ANCHOR_FOR_EXPIRY);
    view.expiry_ms = UINT64_MAX;
    view.is_short_of_room = false;
    ck_assert_uint_eq(after(INTERVAL_MS), ANCHOR_NOT_NEEDED);
}
END_TEST

START_TEST(futile_anchors_become_rarer)
{
    view.expiry_ms = base.horizon_ms + 1;
    for (uint32_t i = 0; i < 20; i++) {
        expect_from((uint64_t)INTERVAL_MS << (i < 16 ? i : 16), ANCHOR_FOR_EXPIRY);
        need_note_anchor(&need);
        need_note_anchor(&need); /* an anchor for another reason */
    }
    view.is_short_of_room = true;
    expect_from(INTERVAL_MS, ANCHOR_FOR_EXPIRY);
    view.expiry_ms++;
    expect_from(5000, ANCHOR_FOR_EXPIRY);
    need_note_anchor(&need);
    expect_from(10000, ANCHOR_FOR_EXPIRY);
}
END_TEST

START_TEST(a_disputed_origin_is_anchored_after_five_seconds)
{
    view.has_dispute = true;
    ck_assert_uint_eq(after(5000), ANCHOR_NOT_NEEDED);
    add_feed(1, 5, 6);
    expect_from(5000, ANCHOR_FOR_DISPUTE);
}
END_TEST

START_TEST(records_of_a_former_key_are_anchored_after_five_seconds)
{
    struct feed_view *feed = add_feed(1, 5, 6);

    view.epoch = 1; /* the head is of epoch 0 */
    ck_assert_uint_eq(after(5000), ANCHOR_NOT_NEEDED);
    view.has_unlisted_key = true;
    expect_from(5000, ANCHOR_FOR_FORMER_KEY);
    need_note_anchor(&need); /* an anchor without these records */
    expect_from(10000, ANCHOR_FOR_FORMER_KEY);
    feed->has_new_records = false;
    ck_assert_uint_eq(after(10000), ANCHOR_NOT_NEEDED);
    feed->has_new_records = true;
    expect_from(5000, ANCHOR_FOR_FORMER_KEY);
    view.epoch = 0;
    ck_assert_uint_eq(after(5000), ANCHOR_NOT_NEEDED);
}
END_TEST

UNIT_MAIN("anchor_need", reset, nullptr, {
    tcase_add_test(tc, news_waits_for_the_interval);
    tcase_add_test(tc, a_request_lasts_until_its_time_or_an_anchor);
    tcase_add_test(tc, only_an_unsettled_fork_is_urgent);
    tcase_add_test(tc, own_telemetry_fills_the_retention);
    tcase_add_test(tc, refused_writes_cause_an_anchor_only_if_it_frees_room);
    tcase_add_loop_test(tc, a_hand_over_is_anchored_after_a_second, 0, 2);
    tcase_add_test(tc, many_feeds_are_retired);
    tcase_add_test(tc, an_open_anchor_is_replaced_under_rules_5);
    tcase_add_test(tc, a_pruned_anchor_is_replaced);
    tcase_add_test(tc, expiry_needs_a_horizon_that_can_be_signed);
    tcase_add_test(tc, unanchored_entries_expire_when_room_is_short);
    tcase_add_test(tc, futile_anchors_become_rarer);
    tcase_add_test(tc, a_disputed_origin_is_anchored_after_five_seconds);
    tcase_add_test(tc, records_of_a_former_key_are_anchored_after_five_seconds);
})
