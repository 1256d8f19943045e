/* A leader that lies (TIMER 8), or that sends its blocks to the others only (RESEND 2). */
#include "tests/support/unit.h"

#include "tests/support/core_solo_blocks.h"

constexpr unsigned OTHER = 2; /* neither we nor the leader */
constexpr unsigned LAST = 3;

START_TEST(a_wrong_signature_ends_the_term_if_the_leader_sent_it)
{
    solo_say(&(struct input){.kind = INPUT_FORGED, .from = OTHER});
    ck_assert_ptr_null(solo_signed(INTENT_TIMEOUT));
    solo_say(&(struct input){.kind = INPUT_FORGED, .from = SOLO_LEADER});
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_LEADER_LIED);
    ck_assert_ptr_nonnull(solo_sent(SEND_TIMEOUT));
}
END_TEST

START_TEST(two_blocks_for_one_rank_end_the_term)
{
    struct proposal first = solo_first(), twin = first;

    twin.header.time_ms++;
    solo_seal(&twin);
    solo_give(&first);
    ck_assert_ptr_null(solo_signed(INTENT_TIMEOUT));
    solo_give(&twin);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_LEADER_LIED);
}
END_TEST

/* Otherwise any validator could end every term. */
START_TEST(an_illegal_block_of_another_does_not_end_the_term)
{
    struct proposal first = solo_first();

    first.header.author = OTHER;
    solo_seal(&first);
    solo_give(&first);
    ck_assert_int_eq(solo_noted(NOTE_REFUSED), REASON_NOT_LEADER);
    ck_assert_ptr_null(solo_signed(INTENT_TIMEOUT));
}
END_TEST

/* After a handoff another one leads than the schedule says. */
START_TEST(a_leader_that_is_only_guessed_cannot_end_the_term)
{
    const struct qc qc = {.rank = {1, 2, 5}, .block = {{9}}, .signers = SOLO_QUORUM};

    solo_say(&(struct input){.kind = INPUT_QC, .from = OTHER, .qc = &qc});
    ck_assert_uint_eq(solo_look().leader, OTHER);
    solo_say(&(struct input){.kind = INPUT_FORGED, .from = OTHER});
    ck_assert_ptr_null(solo_signed(INTENT_TIMEOUT));
}
END_TEST

/* On the newest certificate, or on one whose block is long gone. */
START_TEST(no_bodies_are_fetched_for_a_block_that_cannot_be_committed)
{
    struct proposal chain[3] = {solo_first()};

    for (size_t i = 0; i < N_ELEMENTS(chain); i++) {
        chain[i] = i == 0 ? chain[0] : solo_child(&chain[i - 1]);
        solo_give(&chain[i]);
        solo_commit(&chain[i]);
    }
    struct proposal junk = solo_child(&chain[_i]);
    junk.header.author = OTHER;
    junk.header.height = 1000000;
    junk.is_payload_empty = false;
    solo_seal(&junk);
    solo_give(&junk);
    ck_assert_ptr_null(solo_seen(ACTION_NEED_PAYLOAD));
    ck_assert(!core_has_block(solo.core, &junk.id));
}
END_TEST

static void say_vote(uint32_t voter, const struct proposal *proposal)
{
    const struct qc qc = solo_qc(proposal);
    struct input input = {.kind = INPUT_VOTE, .from = voter};

    input.vote = (struct wire_vote){.rank = qc.rank, .block = qc.block, .voter = voter};
    input.vote.parent = qc.parent;
    input.vote.parent_rank = qc.parent_rank;
    solo_say(&input);
}

/* Votes may overtake a block that the leader has sent. */
START_TEST(who_was_passed_over_asks_the_voters_for_the_next_block)
{
    const bool is_passed_over = _i == 1;
    const struct proposal first = solo_first(), child = solo_child(&first);

    solo_say(&(struct input){
        .kind = INPUT_PROPOSAL, .from = is_passed_over ? OTHER : SOLO_LEADER, .proposal = &first});
    say_vote(OTHER, &child);
    ck_assert_ptr_null(solo_seen(ACTION_NEED_BLOCK)); /* one voter may lie */
    say_vote(LAST, &child);
    const struct action *asked = solo_seen(ACTION_NEED_BLOCK);
    ck_assert((asked != nullptr) == is_passed_over);
    ck_assert(asked == nullptr || asked->need.signers == (1u << OTHER | 1u << LAST));
}
END_TEST

START_TEST(an_author_that_keeps_the_parent_back_is_asked_once)
{
    const struct proposal first = solo_first(), child = solo_child(&first);

    solo_give(&child);
    ck_assert_uint_eq(solo_seen(ACTION_NEED_BLOCK)->need.from, SOLO_LEADER);
    solo_tick(SOLO_BEAT_MS);
    ck_assert_uint_eq(solo_seen(ACTION_NEED_BLOCK)->need.from, VALIDATOR_NONE);
}
END_TEST

UNIT_MAIN("core_liar", solo_start, solo_end, {
    tcase_add_test(tc, a_wrong_signature_ends_the_term_if_the_leader_sent_it);
    tcase_add_test(tc, two_blocks_for_one_rank_end_the_term);
    tcase_add_test(tc, an_illegal_block_of_another_does_not_end_the_term);
    tcase_add_test(tc, a_leader_that_is_only_guessed_cannot_end_the_term);
    tcase_add_loop_test(tc, no_bodies_are_fetched_for_a_block_that_cannot_be_committed, 0, 3);
    tcase_add_loop_test(tc, who_was_passed_over_asks_the_voters_for_the_next_block, 0, 2);
    tcase_add_test(tc, an_author_that_keeps_the_parent_back_is_asked_once);
})
