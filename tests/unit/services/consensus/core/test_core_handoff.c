/* Who is handed the lead, how often, and whose sake we hand it to ourselves for. */
#include "tests/support/unit.h"

#include "tests/support/core_solo_blocks.h"

static void hear(uint32_t peer)
{
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = peer};

    beat.heartbeat = (struct wire_heartbeat){
        .reply = HEARTBEAT_PRESENCE, .epoch = 1, .committed_height = solo_look().committed.height};
    solo_say(&beat);
}

static void ask_for(enum input_kind kind, uint32_t to)
{
    struct input input = {.kind = kind, .from = kind == INPUT_TRANSFER ? 2 : VALIDATOR_NONE};

    hear(2);
    input.transfer_to = to;
    solo_say(&input);
}

static void lead_term_one(void)
{
    solo_start_as(SOLO_LEADER);
}

/* ---- transfers ---- */

/* We hand the lead to 2, who hands it back. */
static void hand_over_and_back(void)
{
    const struct proposal *ours = solo_build(true);
    ck_assert(ours != nullptr && ours->header.handoff == 2 + 1);
    struct proposal last = *ours;
    struct qc qc = solo_qc(&last);
    solo_certify(&last);
    solo_commit(&last);
    ck_assert_uint_eq(solo_look().leader, 2);

    struct proposal back = solo_on(&qc, (struct rank){1, 2, 1}, 2, 2);
    back.entry =
        (struct entry){.kind = ENTRY_HANDOFF, .handoff_qc = qc, .handoff_header = last.header};
    back.header.handoff = SOLO_LEADER + 1;
    solo_seal(&back);
    solo_give(&back);
    solo_certify(&back);
    solo_commit(&back);
    ck_assert(solo_look().is_leader && solo_look().term.term == 3);
}

static void go_round(void)
{
    ask_for(INPUT_TRANSFER, 2);
    hand_over_and_back();
}

START_TEST(who_was_handed_the_lead_waits_before_it_gets_it_again)
{
    go_round();
    ask_for(INPUT_TRANSFER, 2);
    ck_assert_ptr_null(solo_seen(ACTION_BUILD));
    solo_tick(31 * SOLO_PATIENCE_MS);
    ask_for(INPUT_TRANSFER, 2);
    ck_assert_ptr_nonnull(solo_seen(ACTION_BUILD));
}
END_TEST

/* An idle chain grows with each handoff. */
START_TEST(who_leads_in_vain_waits_twice_as_long)
{
    go_round();
    solo_tick(31 * SOLO_PATIENCE_MS);
    uint64_t handed_ms = solo.now_ms;
    ask_for(INPUT_TRANSFER, 2);
    struct proposal ours = *solo_build(true);
    solo_certify(&ours);
    ck_assert_uint_eq(solo_look().leader, 2);
    ck_assert_uint_eq(solo_look().peers[2].rests_until_ms, handed_ms + 60 * SOLO_PATIENCE_MS);
}
END_TEST

START_TEST(asking_for_anyone_gets_it_no_sooner)
{
    go_round();
    solo_tick(2 * SOLO_PATIENCE_MS); /* 0 has been silent since it answered our rank query */
    ask_for(INPUT_TRANSFER, SOLO_N);
    ck_assert_ptr_null(solo_seen(ACTION_BUILD));
    hear(3);
    ask_for(INPUT_TRANSFER, SOLO_N);
    ck_assert_ptr_nonnull(solo_seen(ACTION_BUILD));
    ck_assert_uint_eq(solo_build(true)->header.handoff, 3 + 1);
}
END_TEST

START_TEST(our_own_operator_need_not_wait)
{
    go_round();
    ask_for(INPUT_OPERATOR_TRANSFER, 2);
    ck_assert_ptr_nonnull(solo_seen(ACTION_BUILD));
}
END_TEST

/* Nobody is heard any more, so nobody could take the lead over. */
START_TEST(a_draining_leader_that_is_alone_keeps_the_lead)
{
    struct input drain = {.kind = INPUT_DRAIN, .from = VALIDATOR_NONE};

    solo_tick(2 * SOLO_PATIENCE_MS);
    solo_say(&drain);
    ck_assert_ptr_null(solo_seen(ACTION_BUILD));
    hear(2);
    ck_assert_ptr_nonnull(solo_seen(ACTION_BUILD));
    ck_assert_uint_eq(solo_build(true)->header.handoff, 2 + 1);
}
END_TEST

/* Whoever hands it back may drain as well. */
START_TEST(a_draining_leader_hands_off_once)
{
    struct input drain = {.kind = INPUT_DRAIN, .from = VALIDATOR_NONE};

    hear(2);
    solo_say(&drain);
    hand_over_and_back();
    hear(3);
    ck_assert_ptr_null(solo_seen(ACTION_BUILD));
}
END_TEST

/* ---- handoffs that serve nobody ---- */

/* Term after term is handed to 2, who may be the one that hands it on. */
static uint32_t count_handoffs(void)
{
    uint32_t n = 0;

    while (solo_noted(NOTE_TIMED_OUT) == REASON_END && n < 50) {
        struct proposal last = {.header = {.rank = {1, ++n, 1}, .handoff = 2 + 1}};
        solo_seal(&last);
        struct entry entry = {
            .kind = ENTRY_HANDOFF, .handoff_qc = solo_qc(&last), .handoff_header = last.header};
        struct input input = {.kind = INPUT_ENTRY, .from = 2, .entry = &entry};
        solo_say(&input);
    }
    return n;
}

START_TEST(a_lead_that_goes_round_for_nothing_is_ended)
{
    ck_assert_uint_le(count_handoffs(), 10);
}
END_TEST

/* ---- the muted ---- */

static void hear_timeout(uint32_t voter, uint64_t term)
{
    struct qc root = qc_of_root(&solo.config.set);
    struct input input = {.kind = INPUT_TIMEOUT, .from = voter};

    input.timeout.timeout =
        (struct wire_timeout){.epoch = 1, .term = term, .high = root.rank, .voter = voter};
    input.timeout.high_qc = &root;
    solo_say(&input);
}

/* Everybody but `silent` is heard all the time. */
static void pass(uint64_t ms, uint32_t silent)
{
    for (uint64_t end_ms = solo.now_ms + ms; solo.now_ms < end_ms && !solo.is_asked;) {
        for (uint32_t peer = 0; peer < SOLO_N; peer++)
            if (peer != silent && peer != solo.config.self)
                hear(peer);
        solo_tick(SOLO_BEAT_MS);
        if (solo_noted(NOTE_TIMED_OUT) != REASON_END)
            return;
    }
}

START_TEST(the_muted_are_woken)
{
    hear_timeout(2, 1);
    pass(3 * SOLO_PATIENCE_MS, VALIDATOR_NONE);
    ck_assert(solo.is_asked);
    ck_assert_uint_eq(solo_build(true)->header.handoff, SOLO_LEADER + 1);
}
END_TEST

/* Nobody honest times out further ahead than the set is large. */
START_TEST(a_timeout_of_a_far_term_mutes_nobody)
{
    hear_timeout(2, 1000000);
    pass(60 * SOLO_PATIENCE_MS, VALIDATOR_NONE);
    ck_assert(!solo.is_asked);
}
END_TEST

/* One has given the term up and one is gone: nothing can be certified in it. */
START_TEST(a_leader_without_a_quorum_gives_up)
{
    hear_timeout(2, 1);
    pass(4 * SOLO_PATIENCE_MS, 3);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_STALL);
}
END_TEST

UNIT_MAIN("core_handoff", lead_term_one, solo_end, {
    tcase_add_test(tc, who_was_handed_the_lead_waits_before_it_gets_it_again);
    tcase_add_test(tc, who_leads_in_vain_waits_twice_as_long);
    tcase_add_test(tc, asking_for_anyone_gets_it_no_sooner);
    tcase_add_test(tc, our_own_operator_need_not_wait);
    tcase_add_test(tc, a_draining_leader_hands_off_once);
    tcase_add_test(tc, a_draining_leader_that_is_alone_keeps_the_lead);
    tcase_add_test(tc, a_lead_that_goes_round_for_nothing_is_ended);
    tcase_add_test(tc, the_muted_are_woken);
    tcase_add_test(tc, a_timeout_of_a_far_term_mutes_nobody);
    tcase_add_test(tc, a_leader_without_a_quorum_gives_up);
})
