/*
 * RENEW: a block that is certified and not committed when its term ends is certified again by the
 * next, and nothing is stacked on it before.
 */
#include "tests/support/unit.h"

#include "tests/support/core_solo_blocks.h"

constexpr unsigned NEXT_LEADER = 2; /* of term 2, after a timeout */

static struct proposal open_block;

/* Term 1 leaves its first block open: certified, not committed. */
static void start_with_an_open_block(void)
{
    solo_start();
    open_block = solo_first();
    solo_give(&open_block);
    solo_certify(&open_block);
    ck_assert_uint_eq(solo_look().committed.height, 0);
}

static struct entry timed_out(const struct qc *high)
{
    return (struct entry){.kind = ENTRY_TC,
                          .tc = {.term = {1, 1}, .signers = SOLO_QUORUM, .high_qc = *high}};
}

static void say_entry(uint32_t from, const struct entry *entry)
{
    struct input input = {.kind = INPUT_ENTRY, .from = from, .entry = entry};

    solo_say(&input);
}

static void enter_term_two(uint32_t from)
{
    struct qc qc = solo_qc(&open_block);
    struct entry entry = timed_out(&qc);

    say_entry(from, &entry);
    ck_assert_uint_eq(solo_look().term.term, 2);
}

static struct input renewal_by(uint32_t voter, const struct proposal *block)
{
    struct input input = {.kind = INPUT_VOTE, .from = voter};

    input.vote = (struct wire_vote){.rank = {1, 2, 1},
                                    .block = block->id,
                                    .parent = block->id,
                                    .parent_rank = block->header.rank,
                                    .voter = voter};
    return input;
}

static bool is_renewed(const struct proposal *block)
{
    const struct intent *vote = solo_signed(INTENT_VOTE);

    return vote != nullptr && rank_eq(vote->vote.rank, (struct rank){1, 2, 1}) &&
           hash_eq(&vote->vote.block, &block->id) && hash_eq(&vote->vote.parent, &block->id) &&
           rank_eq(vote->vote.parent_rank, block->header.rank);
}

/* ---- what a voter follows ---- */

START_TEST(the_leader_is_followed)
{
    struct input request = renewal_by(NEXT_LEADER, &open_block);

    enter_term_two(NEXT_LEADER);
    solo_say(&request);
    ck_assert(is_renewed(&open_block));
    ck_assert(hash_eq(&solo_seen(ACTION_PERSIST)->persist.block, &open_block.id));
    solo_say(&request);
    ck_assert_ptr_null(solo_signed(INTENT_VOTE));
}
END_TEST

/* Votes and entries may overtake one another. */
START_TEST(the_entry_may_come_last)
{
    struct input request = renewal_by(NEXT_LEADER, &open_block);

    enter_term_two(3);
    solo_say(&request);
    ck_assert_ptr_null(solo_signed(INTENT_VOTE)); /* another's entry says nothing of the leader's */
    enter_term_two(NEXT_LEADER);
    ck_assert(is_renewed(&open_block));
}
END_TEST

/* We know of a higher certificate than the leader. Its entry proves all the same that nothing
 * above what it cites was committed. */
START_TEST(a_leader_that_knows_less_is_followed)
{
    struct proposal higher = solo_child(&open_block);
    struct input request = renewal_by(NEXT_LEADER, &open_block);

    solo_give(&higher);
    solo_certify(&higher);
    enter_term_two(NEXT_LEADER);
    solo_say(&request);
    ck_assert(solo_look().committed.height == 1 && is_renewed(&open_block));
}
END_TEST

static void of_another_block(struct input *request)
{
    request->vote.block = request->vote.parent = (struct hash){{0x77}};
}

static void of_the_root(struct input *request)
{
    request->vote.block = request->vote.parent = solo.config.set.root;
    request->vote.parent_rank = (struct rank){1, 0, 0};
}

static void at_another_parent_rank(struct input *request)
{
    request->vote.parent_rank.seq = 2;
}

static void at_a_later_seq(struct input *request)
{
    request->vote.rank.seq = 2;
}

static void by_another(struct input *request)
{
    request->from = 3;
    request->vote.voter = 3;
}

static const struct refused_row {
    const char *label;
    void (*spoil)(struct input *request);
} refused_rows[] = {
    {"a block that the entry does not cite", of_another_block},
    {"the epoch's root", of_the_root},
    {"a parent's rank that is not the block's", at_another_parent_rank},
    {"not the term's first rank", at_a_later_seq},
    {"by who does not lead", by_another},
};

START_TEST(other_requests_are_not_followed)
{
    struct input request = renewal_by(NEXT_LEADER, &open_block);

    enter_term_two(NEXT_LEADER);
    refused_rows[_i].spoil(&request);
    solo_say(&request);
    ck_assert_msg(solo_signed(INTENT_VOTE) == nullptr, "%s", refused_rows[_i].label);
}
END_TEST

/* A commit that we alone know of, and a leader that would certify what lies below it again. */
START_TEST(nothing_older_than_the_entry_cites_is_renewed)
{
    struct proposal higher = solo_child(&open_block);
    struct input request = renewal_by(NEXT_LEADER, &open_block);

    solo_give(&higher);
    solo_certify(&higher);
    struct qc qc = solo_qc(&higher);
    struct entry entry = timed_out(&qc);
    say_entry(NEXT_LEADER, &entry);
    solo_say(&request);
    ck_assert_ptr_null(solo_signed(INTENT_VOTE));
}
END_TEST

/* Everything of the epoch before its root is out of reach, even if a certificate cites the root. */
START_TEST(the_root_is_never_renewed)
{
    struct qc root = qc_of_root(&solo.config.set);
    struct entry entry = timed_out(&root);
    struct input request = renewal_by(NEXT_LEADER, &open_block);

    of_the_root(&request);
    say_entry(NEXT_LEADER, &entry);
    solo_say(&request);
    ck_assert_ptr_null(solo_signed(INTENT_VOTE));
}
END_TEST

/* ---- what stands on it ---- */

START_TEST(nothing_is_stacked_on_an_open_block)
{
    struct qc qc = solo_qc(&open_block);
    struct proposal first = solo_after_timeout(&qc, 2, 2);

    solo_give(&first);
    ck_assert_ptr_null(solo_signed(INTENT_VOTE));
    ck_assert_int_eq(solo_noted(NOTE_REFUSED), REASON_END);
    solo_commit(&open_block);
    ck_assert_ptr_nonnull(solo_signed(INTENT_VOTE));
}
END_TEST

/* Of two blocks in a term the second committed the first: one open block may be built on. */
START_TEST(a_second_block_may_be_built_on)
{
    struct proposal second = solo_child(&open_block);
    struct qc qc = solo_qc(&second);
    struct proposal first = solo_after_timeout(&qc, 3, 2);

    solo_give(&second);
    solo_expect_voted(&first);
}
END_TEST

static struct proposal after_renewal(void)
{
    struct qc qc = solo_qc(&open_block);
    struct qc again = solo_again(&open_block, 2);
    struct proposal next = solo_on(&again, (struct rank){1, 2, 2}, 2, NEXT_LEADER);

    next.entry = timed_out(&qc);
    return next;
}

START_TEST(the_block_after_a_renewal_commits_what_was_open)
{
    struct proposal next = after_renewal();

    solo_expect_voted(&next);
    ck_assert(rank_eq(solo_signed(INTENT_VOTE)->vote.parent_rank, (struct rank){1, 2, 1}));
    ck_assert_uint_eq(solo_look().leader, NEXT_LEADER);
    solo_certify(&next);
    ck_assert_uint_eq(solo_look().committed.height, 1);
}
END_TEST

START_TEST(only_the_leader_continues_a_renewal)
{
    struct proposal next = after_renewal();

    next.header.author = 3;
    solo_seal(&next);
    solo_expect_refused(&next, REASON_NOT_LEADER, "by another");
    next = after_renewal();
    next.entry.kind = ENTRY_NONE;
    solo_seal(&next);
    solo_expect_refused(&next, REASON_BAD_ENTRY, "without an entry");
}
END_TEST

/* A handoff ends the term it was proposed in. Certified again by the next, it must not end that. */
START_TEST(a_renewed_handoff_opens_no_term)
{
    struct proposal last = solo_child(&open_block);
    struct qc again;
    struct input input = {.kind = INPUT_QC, .from = NEXT_LEADER, .qc = &again};

    last.header.handoff = 3 + 1;
    solo_seal(&last);
    again = solo_again(&last, 2);
    solo_give(&last);
    enter_term_two(NEXT_LEADER);
    solo_say(&input);
    ck_assert(rank_eq(solo_look().high_qc, (struct rank){1, 2, 1}));
    ck_assert_uint_eq(solo_look().term.term, 2);
    ck_assert_uint_eq(solo_look().leader, NEXT_LEADER);
}
END_TEST

/* ---- what a leader does ---- */

static void lead_term_two(void)
{
    solo_start_as(NEXT_LEADER);
    open_block = solo_first();
    solo_give(&open_block);
    solo_certify(&open_block);
    enter_term_two(3);
}

START_TEST(a_leader_certifies_the_open_block_again)
{
    lead_term_two();
    ck_assert(is_renewed(&open_block));
    ck_assert_ptr_null(solo_seen(ACTION_BUILD));
    const struct action *entry = solo_sent(SEND_ENTRY);
    const struct action *vote = solo_sent(SEND_VOTE);
    ck_assert(entry != nullptr && entry->send.to == TO_ALL && entry < vote);
    ck_assert(vote->send.to == TO_ALL);

    solo_pend(true, false);
    ck_assert_ptr_null(solo_seen(ACTION_BUILD));
    struct qc again = solo_again(&open_block, 2);
    struct input input = {.kind = INPUT_QC, .from = 3, .qc = &again};
    solo_say(&input);
    ck_assert(hash_eq(&solo_seen(ACTION_BUILD)->build.parent, &open_block.id));
    const struct proposal *next = solo_build(false);
    ck_assert(rank_eq(next->header.rank, (struct rank){1, 2, 2}));
    ck_assert_int_eq(next->entry.kind, ENTRY_TC);
}
END_TEST

/* The write for its vote takes until a certificate shows the next term, which it would lead. */
START_TEST(a_late_vote_for_another_leader_asks_for_nothing)
{
    struct input later = {.kind = INPUT_CC, .from = 1};

    solo_start_as(3);
    open_block = solo_first();
    solo_give(&open_block);
    solo_certify(&open_block);
    enter_term_two(NEXT_LEADER);
    struct input request = renewal_by(NEXT_LEADER, &open_block);
    solo_step(&request);
    ck_assert(is_renewed(&open_block));

    struct qc again = solo_again(&open_block, 2);
    struct proposal unknown = solo_on(&again, (struct rank){1, 3, 1}, 2, 3);
    struct cc cc = solo_cc(&unknown);
    later.cc = &cc;
    solo_step(&later);
    solo_settle();
    ck_assert_uint_eq(solo_look().term.term, 3);
    ck_assert_uint_eq(solo_look().leader, 3);
    ck_assert_ptr_null(solo_sent(SEND_ENTRY));
}
END_TEST

/* Its votes were lost with the last run: it asks again, in the same words. */
START_TEST(a_restarted_leader_asks_again)
{
    lead_term_two();
    struct safety_record record = *solo_seen(ACTION_PERSIST)->persist.record;
    struct input stored = {.kind = INPUT_PROPOSAL, .from = VALIDATOR_NONE, .proposal = &open_block};

    solo_boot(&record);
    solo_say(&stored);
    struct input answer = {.kind = INPUT_RANK_ANSWER, .from = 1};
    answer.rank_answer.nonce = solo.config.nonce;
    solo_say(&answer);
    answer.from = 3;
    solo_say(&answer);
    ck_assert(is_renewed(&open_block));
}
END_TEST

/* What was committed when the term began needs no second certificate. */
START_TEST(a_committed_block_is_built_on_at_once)
{
    solo_start_as(NEXT_LEADER);
    open_block = solo_first();
    solo_give(&open_block);
    solo_certify(&open_block);
    solo_commit(&open_block);
    enter_term_two(3);
    ck_assert_ptr_null(solo_signed(INTENT_VOTE));
    solo_pend(true, false);
    ck_assert_ptr_nonnull(solo_seen(ACTION_BUILD));
}
END_TEST

UNIT_MAIN("core_renew", start_with_an_open_block, solo_end, {
    tcase_add_test(tc, the_leader_is_followed);
    tcase_add_test(tc, the_entry_may_come_last);
    tcase_add_test(tc, a_leader_that_knows_less_is_followed);
    tcase_add_loop_test(tc, other_requests_are_not_followed, 0, N_ELEMENTS(refused_rows));
    tcase_add_test(tc, nothing_older_than_the_entry_cites_is_renewed);
    tcase_add_test(tc, the_root_is_never_renewed);
    tcase_add_test(tc, nothing_is_stacked_on_an_open_block);
    tcase_add_test(tc, a_second_block_may_be_built_on);
    tcase_add_test(tc, the_block_after_a_renewal_commits_what_was_open);
    tcase_add_test(tc, only_the_leader_continues_a_renewal);
    tcase_add_test(tc, a_renewed_handoff_opens_no_term);
    tcase_add_test(tc, a_leader_certifies_the_open_block_again);
    tcase_add_test(tc, a_late_vote_for_another_leader_asks_for_nothing);
    tcase_add_test(tc, a_restarted_leader_asks_again);
    tcase_add_test(tc, a_committed_block_is_built_on_at_once);
})
