/* proof_pick: which of three signed answers make a proof for f = 1. */
#include "services/libapm2/confirm/proof_pick.h"

#include "tests/support/unit.h"

constexpr unsigned N_PEERS = 3;
constexpr unsigned NOW_MS = 1000000;
constexpr unsigned END_MS = 1060000;

static struct proof answers[N_PEERS];
static struct proof_vote votes[N_PEERS];

static void setup(void)
{
    for (uint32_t i = 0; i < N_PEERS; i++) {
        answers[i] = (struct proof){
            .epoch = 1, .claim = {.state = CLAIM_HELD, .holder = "a"}, .n_signatures = 1};
        answers[i].signatures[0] = (struct claim_signature){
            .validator = {'n', (char)('1' + i)}, .time_ms = NOW_MS + i, .expires_ms = END_MS};
        votes[i] = (struct proof_vote){&answers[i], 2};
    }
}

/* The first peer is left out, and is of no help when only one other has answered. */
static void assert_first_is_useless(void)
{
    ck_assert_uint_eq(proof_pick(votes, N_PEERS).peers, 6);
    ck_assert_uint_eq(proof_pick(votes, 2).peers, 0);
}

START_TEST(two_equal_answers_are_enough)
{
    ck_assert_uint_eq(proof_pick(votes, 1).peers, 0);
    votes[1].proof = nullptr;
    const struct proof_pick pick = proof_pick(votes, N_PEERS);
    ck_assert_uint_eq(pick.peers, 5);
    ck_assert(pick.is_close);
}

START_TEST(another_holder_does_not_count)
{
    answers[0].claim.holder[0] = 'b';
    assert_first_is_useless();
}

START_TEST(another_epoch_does_not_count)
{
    answers[0].epoch = 2;
    assert_first_is_useless();
}

START_TEST(a_distant_time_does_not_count)
{
    answers[0].signatures[0].time_ms = NOW_MS - PROOF_PICK_SPREAD_MAX_MS;
    assert_first_is_useless();
}

START_TEST(an_early_end_is_worth_waiting_for_others)
{
    answers[0].signatures[0].expires_ms = NOW_MS + 5;
    const struct proof_pick pick = proof_pick(votes, 2);
    ck_assert_uint_eq(pick.peers, 3);
    ck_assert(!pick.is_close);
    ck_assert_uint_eq(proof_pick(votes, N_PEERS).peers, 6);
}

START_TEST(the_closest_times_are_picked)
{
    answers[0].signatures[0].time_ms = NOW_MS - 2 * PROOF_PICK_CLOSE_MS;
    ck_assert(!proof_pick(votes, 2).is_close);
    ck_assert_uint_eq(proof_pick(votes, N_PEERS).peers, 6);
}

UNIT_MAIN("proof_pick", setup, nullptr, {
    tcase_add_test(tc, two_equal_answers_are_enough);
    tcase_add_test(tc, another_holder_does_not_count);
    tcase_add_test(tc, another_epoch_does_not_count);
    tcase_add_test(tc, a_distant_time_does_not_count);
    tcase_add_test(tc, an_early_end_is_worth_waiting_for_others);
    tcase_add_test(tc, the_closest_times_are_picked);
})
