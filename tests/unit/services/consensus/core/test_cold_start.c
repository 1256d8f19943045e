/* Which block makes the tokens leap (LEAP 1 to LEAP 3). */
#include "tests/support/unit.h"

#include "common/pure/governance/rules.h"
#include "tests/support/core_solo_blocks.h"

enum start { FIRST_START, RESTART };

static void start(uint32_t self, enum start kind)
{
    solo_configure(SOLO_N);
    solo.config.self = self;
    solo.config.set.rules = RULES_TOKEN_LEAPS;
    struct safety_record record = solo_record();
    record.counter += kind == RESTART;
    solo_boot(&record);
    solo_admit();
}

static void hear(uint32_t from, uint64_t flag)
{
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = from};

    beat.heartbeat =
        (struct wire_heartbeat){.reply = HEARTBEAT_PRESENCE | flag, .epoch = 1, .term = 1};
    solo_say(&beat);
}

/* By its answer to the leader. */
static bool says_cold(void)
{
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = SOLO_LEADER};

    beat.heartbeat =
        (struct wire_heartbeat){.reply = HEARTBEAT_LEADER | HEARTBEAT_COLD, .epoch = 1, .term = 1};
    solo_say(&beat);
    ck_assert(heartbeat_is(&solo_sent(SEND_HEARTBEAT)->send.heartbeat, HEARTBEAT_ANSWER));
    return (solo_sent(SEND_HEARTBEAT)->send.heartbeat.reply & HEARTBEAT_COLD) != 0;
}

static struct proposal leaping(struct proposal proposal, uint64_t age_ms)
{
    proposal.header.handoff |= HEADER_LEAPS;
    proposal.header.time_ms -= age_ms;
    solo_seal(&proposal);
    return proposal;
}

static bool gets_vote(struct proposal proposal)
{
    solo_give(&proposal);
    return solo_signed(INTENT_VOTE) != nullptr;
}

START_TEST(a_first_start_needs_no_leap)
{
    start(0, FIRST_START);
    ck_assert(!says_cold());
    ck_assert(gets_vote(solo_first()));
}
END_TEST

START_TEST(one_liar_cannot_suppress_the_leap)
{
    start(0, RESTART);
    ck_assert(says_cold());
    hear(SOLO_LEADER, 0);
    hear(SOLO_LEADER, 0);
    ck_assert(!gets_vote(solo_first()));
    hear(2, 0);
    ck_assert_ptr_nonnull(solo_signed(INTENT_VOTE));
    ck_assert(!says_cold());
}
END_TEST

START_TEST(a_leap_cannot_be_dated_before_the_start)
{
    start(0, RESTART);
    ck_assert_int_eq(gets_vote(leaping(solo_first(), _i == 0 ? 900 : 1100)), _i == 0);
}
END_TEST

START_TEST(only_a_leap_after_the_start_counts)
{
    start(0, RESTART);
    const struct proposal first = leaping(solo_first(), _i == 0 ? 0 : 1100);

    solo_give(&first);
    ck_assert_int_eq(gets_vote(solo_child(&first)), _i == 0);
    ck_assert(says_cold());
    solo_commit(&first);
    ck_assert_uint_eq(solo_look().committed.height, 1);
    ck_assert_int_eq(says_cold(), _i != 0);
}
END_TEST

START_TEST(one_liar_cannot_bring_about_a_leap)
{
    start(0, FIRST_START);
    hear(SOLO_LEADER, HEARTBEAT_COLD);
    const struct proposal first = leaping(solo_first(), 0);
    ck_assert(!gets_vote(first));
    hear(2, HEARTBEAT_COLD);
    ck_assert_ptr_nonnull(solo_signed(INTENT_VOTE));

    /* What they said before this leap does not justify another. */
    solo_commit(&first);
    hear(2, HEARTBEAT_COLD);
    ck_assert(!gets_vote(leaping(solo_child(&first), 0)));
}
END_TEST

START_TEST(the_leader_waits_for_heartbeats_and_leaps_once)
{
    const uint64_t flag = _i == 0 ? HEARTBEAT_COLD : 0;

    start(SOLO_LEADER, RESTART);
    solo.is_asked = false;
    solo_pend(true, false);
    hear(0, 0);
    ck_assert(!solo.is_asked);
    hear(2, flag);
    const struct proposal first = *solo_build(false);
    ck_assert_int_eq(header_leaps(&first.header), flag != 0);
    ck_assert_uint_eq(header_handoff(&first.header), 0);
    solo_certify(&first);
    ck_assert(!header_leaps(&solo_build(false)->header));
}
END_TEST

START_TEST(a_leader_gives_up_a_proposal_from_before_a_cold_start)
{
    start(SOLO_LEADER, FIRST_START);
    solo_pend(true, false);
    ck_assert(!header_leaps(&solo_build(false)->header));
    hear(0, HEARTBEAT_COLD);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_END);
    hear(2, HEARTBEAT_COLD);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_BAD_TIME);
}
END_TEST

START_TEST(earlier_rules_have_no_leaps)
{
    solo_configure(SOLO_N);
    solo.config.set.rules = RULES_TOKEN_LEAPS - 1;
    struct safety_record record = solo_record();
    record.counter++;
    solo_boot(&record);
    solo_admit();
    ck_assert(!says_cold());
    ck_assert_int_eq(gets_vote(_i == 0 ? solo_first() : leaping(solo_first(), 0)), _i == 0);
}
END_TEST

UNIT_MAIN("cold_start", nullptr, solo_end, {
    tcase_add_test(tc, a_first_start_needs_no_leap);
    tcase_add_test(tc, one_liar_cannot_suppress_the_leap);
    tcase_add_loop_test(tc, a_leap_cannot_be_dated_before_the_start, 0, 2);
    tcase_add_loop_test(tc, only_a_leap_after_the_start_counts, 0, 2);
    tcase_add_test(tc, one_liar_cannot_bring_about_a_leap);
    tcase_add_loop_test(tc, the_leader_waits_for_heartbeats_and_leaps_once, 0, 2);
    tcase_add_test(tc, a_leader_gives_up_a_proposal_from_before_a_cold_start);
    tcase_add_loop_test(tc, earlier_rules_have_no_leaps, 0, 2);
})
