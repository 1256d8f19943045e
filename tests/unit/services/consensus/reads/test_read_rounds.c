#include "services/consensus/reads/waiting/read_rounds.h"

#include "tests/support/unit.h"

/* Four validators, this one is 0: a quorum is three. */
static struct read_rounds rounds;
static struct read_position at;

static struct hash block(uint8_t name)
{
    return (struct hash){{name}};
}

/* Everything that this node knows of is committed and executed: the block of this height. */
static void stand_at(uint8_t height)
{
    at.high = at.committed = (struct rank){1, 1, height};
    at.high_block = at.committed_block = block(height);
    at.committed_height = at.executed_height = height;
}

/* Another validator's answer made a higher certificate known. */
static void learn_of(uint8_t height)
{
    at.high = (struct rank){1, 1, height};
    at.high_block = block(height);
}

static void started(void)
{
    read_rounds_init(&rounds, 4, 0);
    at = (struct read_position){.epoch = 1, .may_vouch = true};
    stand_at(7);
}

static bool turn(uint64_t now_ms)
{
    return read_rounds_turn(&rounds, &at, now_ms);
}

static void answer(uint32_t from)
{
    read_rounds_answer(&rounds, from, rounds.asking.number, &at);
}

/* Returns the time from its beginning at which the next round may begin. */
static uint64_t run_round(uint64_t began_ms, uint32_t n_reads, uint64_t took_ms)
{
    for (uint32_t i = 1; i < n_reads; i++)
        (void)read_rounds_join(&rounds);
    ck_assert(turn(began_ms));
    answer(1);
    answer(2);
    ck_assert(!turn(began_ms + took_ms));
    (void)read_rounds_join(&rounds);
    return read_rounds_deadline_ms(&rounds) - began_ms;
}

START_TEST(no_read_no_question)
{
    ck_assert(!turn(100));
    ck_assert_uint_eq(read_rounds_deadline_ms(&rounds), UINT64_MAX);
}
END_TEST

START_TEST(a_quorum_with_this_node_answers)
{
    uint64_t read = read_rounds_join(&rounds);

    ck_assert(turn(100));
    answer(1);
    ck_assert_uint_lt(rounds.done, read);
    ck_assert(read_rounds_lacks_quorum(&rounds, read));
    answer(1); /* once more: it counts once */
    ck_assert_uint_lt(rounds.done, read);
    answer(3);
    ck_assert_uint_eq(rounds.done, read);
    ck_assert(!read_rounds_lacks_quorum(&rounds, read));
    ck_assert(!turn(200));
}
END_TEST

/* What a recovery may leave. */
START_TEST(a_single_validator_asks_nobody)
{
    read_rounds_init(&rounds, 1, 0);
    uint64_t read = read_rounds_join(&rounds);

    ck_assert(!turn(100));
    ck_assert_uint_eq(rounds.done, read);
}
END_TEST

/* An observer's record may be from a backup: it needs a quorum of others. */
START_TEST(a_node_that_signs_nothing_does_not_count)
{
    at.may_vouch = false;
    uint64_t read = read_rounds_join(&rounds);

    ck_assert(turn(100));
    answer(1);
    answer(2);
    ck_assert_uint_lt(rounds.done, read);
    answer(3);
    ck_assert_uint_eq(rounds.done, read);
}
END_TEST

START_TEST(a_node_counts_once_it_is_admitted)
{
    uint64_t read = read_rounds_join(&rounds);

    at.may_vouch = false;
    ck_assert(turn(100));
    answer(1);
    answer(2);
    at.may_vouch = true;
    ck_assert(!turn(101));
    ck_assert_uint_eq(rounds.done, read);
}
END_TEST

START_TEST(the_highest_certificate_is_executed_first)
{
    uint64_t read = read_rounds_join(&rounds);

    ck_assert(turn(100));
    answer(1);
    learn_of(9);
    answer(2);
    ck_assert_uint_lt(rounds.done, read);
    ck_assert(!read_rounds_lacks_quorum(&rounds, read));

    at.committed = at.high;
    at.committed_block = at.high_block;
    at.committed_height = 9;
    (void)turn(101);
    ck_assert_uint_lt(rounds.done, read);
    /* Later commits are not waited for. */
    at.committed = (struct rank){1, 1, 12};
    at.committed_height = 12;
    at.executed_height = 8;
    (void)turn(102);
    ck_assert_uint_lt(rounds.done, read);
    at.executed_height = 9;
    (void)turn(103);
    ck_assert_uint_eq(rounds.done, read);
}
END_TEST

/* RENEW 3: its certificate ranks above the rank in its header. */
START_TEST(a_block_certified_again_counts_by_its_id)
{
    uint64_t read = read_rounds_join(&rounds);

    at.high = (struct rank){1, 5, 1};
    ck_assert(turn(100));
    answer(1);
    answer(2);
    ck_assert_uint_eq(rounds.done, read);
}
END_TEST

/* A validator may have answered the round under way before the read came. */
START_TEST(a_read_waits_for_a_round_that_begins_after_it)
{
    uint64_t first = read_rounds_join(&rounds);
    ck_assert(turn(100));
    answer(1);
    uint64_t second = read_rounds_join(&rounds);
    ck_assert_uint_gt(second, first);
    answer(2);
    ck_assert_uint_eq(rounds.done, first);

    ck_assert(!turn(100)); /* at most one round a millisecond */
    ck_assert_uint_eq(read_rounds_deadline_ms(&rounds), 101);
    ck_assert_uint_eq(read_rounds_join(&rounds), second);
    ck_assert(turn(101));
    answer(1);
    answer(2);
    ck_assert_uint_eq(rounds.done, second);
}
END_TEST

START_TEST(a_lost_question_is_sent_again)
{
    (void)read_rounds_join(&rounds);
    ck_assert(turn(100));
    uint64_t number = rounds.asking.number;
    ck_assert(!turn(150));
    ck_assert_uint_eq(read_rounds_deadline_ms(&rounds), 100 + ROUND_RESEND_MS);
    ck_assert(turn(100 + ROUND_RESEND_MS));
    ck_assert_uint_eq(rounds.asking.number, number);
}
END_TEST

START_TEST(answers_to_other_rounds_and_of_nobody_do_not_count)
{
    uint64_t read = read_rounds_join(&rounds);

    ck_assert(turn(100));
    read_rounds_answer(&rounds, 1, read + 1, &at);
    read_rounds_answer(&rounds, 2, 0, &at);
    read_rounds_answer(&rounds, 4, read, &at);
    answer(3);
    ck_assert_uint_lt(rounds.done, read);
}
END_TEST

/* READ 4 */
START_TEST(a_new_epoch_asks_again)
{
    uint64_t read = read_rounds_join(&rounds);
    ck_assert(turn(100));
    answer(1);
    at.epoch = 2;
    answer(2);
    ck_assert_uint_lt(rounds.done, read);
    ck_assert(turn(101));
    ck_assert_uint_gt(rounds.asking.number, read);

    /* The quorum of epoch 2 has answered, but its block is not here when epoch 3 begins. */
    learn_of(9);
    answer(1);
    answer(2);
    at.epoch = 3;
    stand_at(9);
    ck_assert(turn(102));
    ck_assert_uint_lt(rounds.done, read);
    answer(1);
    answer(2);
    ck_assert_uint_ge(rounds.done, read);
}
END_TEST

/* While nothing is committed, the rounds under way end at a limit. */
START_TEST(unfinished_rounds_are_bounded)
{
    uint64_t now_ms = 100;
    learn_of(9);
    for (uint32_t i = 0; i < SETTLED_ROUNDS_MAX; i++, now_ms++) {
        (void)read_rounds_join(&rounds);
        ck_assert(turn(now_ms));
        answer(1);
        answer(2);
    }
    uint64_t last = read_rounds_join(&rounds);
    ck_assert(!turn(now_ms));
    ck_assert_uint_eq(read_rounds_deadline_ms(&rounds), UINT64_MAX);
    ck_assert_uint_eq(rounds.done, 0);

    stand_at(9);
    (void)turn(now_ms + 1);
    ck_assert_uint_eq(rounds.done, last - 1);
    ck_assert(turn(now_ms + 2));
}
END_TEST

START_TEST(only_many_readers_of_busy_validators_get_fewer_rounds)
{
    ck_assert_uint_eq(run_round(100, 50, 3), 1); /* distance is no sign of load */
    ck_assert_uint_eq(run_round(200, 50, 3), 1);
    ck_assert_uint_eq(run_round(300, 2, 30), 1);
    ck_assert_uint_eq(run_round(400, 4, 30), 8);
    ck_assert_uint_eq(run_round(500, 12, 30), 12);
    ck_assert_uint_eq(run_round(600, 50, 30), 16);
    for (uint64_t ms = 700; ms < 1200; ms += 20)
        (void)run_round(ms, 50, 3);
    ck_assert_uint_eq(run_round(1200, 50, 3), 1);
}
END_TEST

/* The pause is a millisecond for each read, and the answers take 2 ms. */
START_TEST(requests_gather_only_for_a_crowd_without_writers)
{
    (void)run_round(100, 50, 0);
    ck_assert_uint_eq(read_rounds_gather_until_ms(&rounds, 100), 0);
    for (uint64_t ms = 200; ms < 500; ms += 100)
        (void)run_round(ms, 50, 30);
    ck_assert_uint_eq(run_round(500, 8, 2), 8);
    ck_assert_uint_eq(read_rounds_gather_until_ms(&rounds, 502), 0);
    ck_assert_uint_eq(run_round(600, 12, 2), 12);
    ck_assert_uint_eq(read_rounds_gather_until_ms(&rounds, 602), 612);
    ck_assert_uint_eq(read_rounds_gather_until_ms(&rounds, 612), 0);

    stand_at(8);
    ck_assert_uint_eq(run_round(700, 12, 2), 12);
    ck_assert_uint_eq(read_rounds_gather_until_ms(&rounds, 702), 0);
    ck_assert_uint_eq(run_round(800, 12, 2), 12);
    ck_assert_uint_eq(read_rounds_gather_until_ms(&rounds, 802), 812);
}
END_TEST

UNIT_MAIN("read_rounds", started, nullptr, {
    tcase_add_test(tc, no_read_no_question);
    tcase_add_test(tc, a_quorum_with_this_node_answers);
    tcase_add_test(tc, a_single_validator_asks_nobody);
    tcase_add_test(tc, a_node_that_signs_nothing_does_not_count);
    tcase_add_test(tc, a_node_counts_once_it_is_admitted);
    tcase_add_test(tc, the_highest_certificate_is_executed_first);
    tcase_add_test(tc, a_block_certified_again_counts_by_its_id);
    tcase_add_test(tc, a_read_waits_for_a_round_that_begins_after_it);
    tcase_add_test(tc, a_lost_question_is_sent_again);
    tcase_add_test(tc, answers_to_other_rounds_and_of_nobody_do_not_count);
    tcase_add_test(tc, a_new_epoch_asks_again);
    tcase_add_test(tc, unfinished_rounds_are_bounded);
    tcase_add_test(tc, only_many_readers_of_busy_validators_get_fewer_rounds);
    tcase_add_test(tc, requests_gather_only_for_a_crowd_without_writers);
})
