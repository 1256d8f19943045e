/* When a validator calls, judges, proposes, submits and gives up, in simulated milliseconds. */

#include "services/anti-entropy/agreement/round.h"
#include "tests/support/anchor_rig.h"

constexpr unsigned NEVER = 60000;

static const struct hash content = {{7}};
static struct anchor_round agreed;
static struct round_action action;
static uint32_t callers; /* a bit for each peer that keeps calling */

static void reset(void)
{
    rig_reset();
    memset(&agreed, 0, sizeof(agreed));
    view.adopted_ms = 0;
    callers = 0xe;
}

/* Returns after how long the action comes, or NEVER. */
static uint64_t until(enum round_action_kind kind)
{
    for (uint64_t ms = 0; ms < NEVER; ms++, view.now_ms++) {
        for (uint32_t i = 0; i < 4; i++)
            if ((callers >> i & 1) != 0)
                (void)round_take_call(&agreed, &view, i, view_next_number(&view));
        for (uint32_t i = 0; i < 3; i++) {
            action = round_next(&agreed, &view, false);
            if (action.kind == kind)
                return ms;
        }
    }
    return NEVER;
}

static void propose(bool is_unanimous)
{
    ck_assert(until(ROUND_PROPOSE) != NEVER);
    round_proposed(
        &agreed, &view,
        &(struct own_proposal){.is_made = true, .content = content, .is_unanimous = is_unanimous});
}

static struct approval approval_of(uint32_t signer, const struct hash *what)
{
    uint8_t statement[APPROVAL_STATEMENT_BYTES];
    struct approval approval = {.key = keys[signer]};

    approval_statement(&view.chain, what, statement);
    (void)crypto_sign_detached(approval.signature.b, nullptr, statement, sizeof(statement),
                               secrets[signer]);
    return approval;
}

static void vote(uint32_t from, struct hash what, struct approval approval, size_t size)
{
    round_take_vote(&agreed, &view, from,
                    &(struct wire_anchor_vote){what, span_of(&approval, size), mark(from)});
}

static void approve(uint32_t from)
{
    vote(from, content, approval_of(from, &content), APPROVAL_BYTES);
}

/* The refusal blames the validator's own records. */
static void refuse(uint32_t from)
{
    vote(from, content, approval_of(from, &content), 0);
}

START_TEST(a_need_begins_the_calls_and_only_an_anchor_ends_them)
{
    callers = 0;
    ck_assert_uint_eq(until(ROUND_CALL), NEVER);
    ck_assert_uint_eq(round_next(&agreed, &view, true).kind, ROUND_CALL);
    ck_assert_uint_eq(agreed.number, 4);
    ck_assert_uint_eq(until(ROUND_CALL), 1000);
    view.ledger_number = 4;
    ck_assert_uint_eq(until(ROUND_CALL), NEVER);
    ck_assert_uint_eq(agreed.number, 5);
    base.number = 8; /* a recovery has cut the ledger */
    (void)round_take_call(&agreed, &view, 1, 8);
    ck_assert_uint_eq(until(ROUND_CALL), NEVER);
    ck_assert_uint_eq(agreed.number, 9);
}
END_TEST

START_TEST(a_node_joins_in_once_it_is_current_and_rested)
{
    callers = 0x2;
    view.is_current = false;
    ck_assert_uint_eq(until(ROUND_CALL), NEVER);
    view.is_current = true;
    view.adopted_ms = view.now_ms;
    view.draft_ms = 100;
    view.next_draft_ms = 500;
    ck_assert_uint_eq(until(ROUND_CALL), 1200);
    ck_assert(!round_take_call(&agreed, &view, 1, 4));
    ck_assert(!round_take_call(&agreed, &view, 1, 5));
    ck_assert(round_take_call(&agreed, &view, 1, 5));
}
END_TEST

START_TEST(nothing_is_computed_without_a_quorum)
{
    callers = 0x2;
    ck_assert_uint_eq(until(ROUND_PROPOSE), NEVER);
    round_take_proposal(&agreed, &view, 1, 4);
    (void)round_take_call(&agreed, &view, 4, 4); /* a former validator */
    ck_assert_uint_eq(until(ROUND_JUDGE), NEVER);
    agreed.peers[1].proposed_number = 0;
    callers = 0x6;
    ck_assert_uint_eq(until(ROUND_PROPOSE), 300);
    ck_assert_uint_eq(action.aim, HORIZON_BY_QUORUM);
    callers = 0x2;
    view.now_ms += 3999;
    ck_assert_uint_eq(until(ROUND_PROPOSE), 0);
    view.now_ms++;
    ck_assert_uint_eq(until(ROUND_PROPOSE), NEVER);
}
END_TEST

START_TEST(one_costly_anchor_does_not_delay_the_next)
{
    static const uint64_t drafts_ms[] = {9000, 8000, 10, 9000},
                          rests_ms[] = {1000, 17000, 1020, 1020};

    for (size_t i = 0; i < N_ELEMENTS(drafts_ms); i++) {
        view.draft_ms = drafts_ms[i];
        if (i > 0)
            (void)until(ROUND_CALL);
        view.ledger_number++;
        view.adopted_ms = view.now_ms;
        ck_assert_uint_eq(until(ROUND_CALL), rests_ms[i]);
    }
}
END_TEST

START_TEST(a_bulk_load_lengthens_turns_and_presence)
{
    view.ledger_number = 6; /* n3 goes first, and is silent while it computes */
    view.next_draft_ms = 7000;
    (void)until(ROUND_CALL);
    (void)round_next(&agreed, &view, false);
    callers = 0x6;
    view.next_draft_ms = HOUR_MS;
    ck_assert_uint_eq(until(ROUND_PROPOSE), 2000 + 14000 + 300);
    view.ledger_number = 10;
    callers = 0xe;
    ck_assert_uint_eq(until(ROUND_PROPOSE), 2000 + 40000 + 300);
}
END_TEST

START_TEST(present_validators_take_turns)
{
    view.ledger_number = 4; /* n1 goes first, and n2 is away */
    callers = 0xa;
    view.draft_ms = 50;
    ck_assert_uint_eq(until(ROUND_PROPOSE), 2 * 2100 + 300);
}
END_TEST

START_TEST(a_proposal_is_judged_in_its_turn_and_once)
{
    round_take_proposal(&agreed, &view, 1, 5);
    round_take_proposal(&agreed, &view, 3, 4);
    ck_assert_uint_eq(until(ROUND_JUDGE), 6000);
    ck_assert_uint_eq(action.peer, 3);
    round_judged(&agreed, &view, 3, ANCHOR_EARLY, 100);
    ck_assert_uint_eq(until(ROUND_JUDGE), 420);
    round_judged(&agreed, &view, 3, ANCHOR_BAD, 0);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 0);
    ck_assert_uint_eq(until(ROUND_JUDGE), NEVER);
}
END_TEST

START_TEST(each_peer_delays_this_node_once)
{
    ck_assert_uint_eq(until(ROUND_PROPOSE), 300);
    round_judged(&agreed, &view, 1, ANCHOR_GOOD, 0);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 4000);
    round_judged(&agreed, &view, 1, ANCHOR_GOOD, 0);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 0);
    round_judged(&agreed, &view, 2, ANCHOR_GOOD, 0);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 4000);
}
END_TEST

START_TEST(a_quorum_is_submitted_until_it_is_given_up)
{
    propose(false);
    refuse(3);
    approve(0);
    approve(1);
    approve(2);
    ck_assert_uint_eq(until(ROUND_SUBMIT), 0);
    ck_assert_uint_eq(until(ROUND_SUBMIT), 5000);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 25000 + 2000);
    propose(false);
    for (uint32_t i = 0; i < 4; i++)
        approve(i);
    ck_assert_uint_eq(agreed.attempt.signatures.n, 3);
    view.ledger_number++;
    ck_assert_uint_eq(until(ROUND_SUBMIT), NEVER);
}
END_TEST

START_TEST(false_votes_do_not_count)
{
    const struct hash other = {{8}};

    propose(false);
    vote(0, other, approval_of(0, &other), APPROVAL_BYTES);
    vote(1, content, approval_of(2, &content), APPROVAL_BYTES);
    vote(2, content, approval_of(2, &other), APPROVAL_BYTES);
    approve(1);
    ck_assert_uint_eq(agreed.attempt.n_refusals, 2);
    ck_assert_uint_eq(until(ROUND_SUBMIT), NEVER);
    approve(3); /* after the end */
    ck_assert_uint_eq(agreed.attempt.signatures.n, 0);
}
END_TEST

START_TEST(unanimity_gives_way_to_a_quorum_and_then_to_the_old_horizon)
{
    propose(true);
    ck_assert_uint_eq(action.aim, HORIZON_BY_ALL);
    approve(0);
    approve(1);
    approve(2);
    ck_assert_uint_eq(round_next(&agreed, &view, false).kind, ROUND_WAIT);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 1500);
    ck_assert_uint_eq(action.aim, HORIZON_BY_QUORUM);
    propose(false);
    approve(0);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 10000 + 2000);
    ck_assert_uint_eq(action.aim, HORIZON_STAYS);
}
END_TEST

START_TEST(each_failure_follows_one_refusal)
{
    propose(true);
    refuse(3);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 0);
    ck_assert_uint_eq(blame_count(&agreed.blame, mark(3)), 0);
    for (uint32_t i = 0; i < 2; i++) {
        propose(false);
        refuse(1);
        refuse(2);
        ck_assert_uint_eq(until(ROUND_PROPOSE), 2000);
    }
    ck_assert_uint_eq(blame_count(&agreed.blame, mark(1)), 1);
    ck_assert_uint_eq(blame_count(&agreed.blame, mark(2)), 1);
    propose(false);
    approve(0);
    approve(1);
    refuse(3);
    ck_assert_uint_eq(until(ROUND_PROPOSE), 1500 + 5000 + 2000);
    ck_assert_uint_eq(blame_count(&agreed.blame, mark(3)), 1);
}
END_TEST

START_TEST(a_proposal_that_cannot_be_made_or_ordered_is_replaced)
{
    ck_assert_uint_eq(until(ROUND_PROPOSE), 300);
    round_proposed(&agreed, &view, &(struct own_proposal){.author = mark(2)});
    ck_assert_uint_eq(until(ROUND_PROPOSE), 2000);
    ck_assert_uint_eq(blame_count(&agreed.blame, mark(2)), 1);
    propose(false);
    view.needs_sealed_cuts = true;
    ck_assert_uint_eq(until(ROUND_PROPOSE), 2000);
}
END_TEST

UNIT_MAIN("anchor_round", reset, nullptr, {
    tcase_add_test(tc, a_need_begins_the_calls_and_only_an_anchor_ends_them);
    tcase_add_test(tc, a_node_joins_in_once_it_is_current_and_rested);
    tcase_add_test(tc, nothing_is_computed_without_a_quorum);
    tcase_add_test(tc, one_costly_anchor_does_not_delay_the_next);
    tcase_add_test(tc, a_bulk_load_lengthens_turns_and_presence);
    tcase_add_test(tc, present_validators_take_turns);
    tcase_add_test(tc, a_proposal_is_judged_in_its_turn_and_once);
    tcase_add_test(tc, each_peer_delays_this_node_once);
    tcase_add_test(tc, a_quorum_is_submitted_until_it_is_given_up);
    tcase_add_test(tc, false_votes_do_not_count);
    tcase_add_test(tc, unanimity_gives_way_to_a_quorum_and_then_to_the_old_horizon);
    tcase_add_test(tc, each_failure_follows_one_refusal);
    tcase_add_test(tc, a_proposal_that_cannot_be_made_or_ordered_is_replaced);
})
