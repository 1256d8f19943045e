#include "services/consensus/clients/past_line.h"

#include "tests/sim/world/rng.h"
#include "tests/support/unit.h"

static struct past_line line;
static struct past_question pasts[2 * PAST_LINE_MAX];
static uint32_t n_pasts;

static void empty(void)
{
    memset(&line, 0, sizeof(line));
    n_pasts = 0;
}

static bool put(uint64_t connection, uint64_t bytes)
{
    pasts[n_pasts] = (struct past_question){connection, bytes};
    return past_line_put(&line, &pasts[n_pasts++]);
}

static uint32_t put_all(uint64_t connection, uint64_t bytes)
{
    uint32_t n = 0;

    while (put(connection, bytes))
        n++;
    return n;
}

/* Whose question was answered. */
static uint64_t answer_next(void)
{
    const struct past_question *past = past_line_start(&line);

    ck_assert_ptr_nonnull(past);
    past_line_remove(&line, past);
    return past->connection;
}

START_TEST(no_connection_takes_more_places_than_it_leaves)
{
    ck_assert_uint_eq(put_all(1, 100), PAST_LINE_MAX / 2);
    ck_assert_uint_eq(put_all(2, 100), PAST_LINE_MAX / 4);
    ck_assert(put(3, 100));
}
END_TEST

START_TEST(no_connection_takes_more_bytes_than_it_leaves)
{
    ck_assert_uint_eq(put_all(1, PAST_BYTES_MAX / 8), 4);
    ck_assert_uint_eq(put_all(2, PAST_BYTES_MAX / 8), 2);
    while (line.waiting.n > 0)
        (void)answer_next();
    ck_assert(put(1, BUNDLE_BYTES_MAX));
}
END_TEST

START_TEST(few_are_read_at_a_time)
{
    (void)put_all(1, 100);
    for (uint32_t i = 0; i < PAST_READS_MAX; i++)
        ck_assert_ptr_eq(past_line_start(&line), &pasts[i]);
    ck_assert_ptr_null(past_line_start(&line));
    past_line_remove(&line, &pasts[PAST_READS_MAX]); /* it only waited */
    ck_assert_ptr_null(past_line_start(&line));
    past_line_remove(&line, &pasts[0]);
    ck_assert_ptr_eq(past_line_start(&line), &pasts[PAST_READS_MAX + 1]);
}
END_TEST

START_TEST(connections_take_turns)
{
    (void)put_all(1, 100);
    for (uint32_t i = 0; i < 9; i++)
        ck_assert_uint_eq(answer_next(), 1);
    ck_assert(put(2, 100) && put(2, 100));
    for (uint32_t i = 0; i < 4; i++)
        ck_assert_uint_eq(answer_next(), 1 + i % 2);
}
END_TEST

/* The model numbers each connection's questions from the turn that was started last. The lowest
 * number is next, and the oldest among equals. */
START_TEST(the_order_is_that_of_numbered_turns)
{
    static uint64_t turns[2 * PAST_LINE_MAX]; /* 0: it does not wait */
    uint64_t last_of[5] = {0}, started = 0;
    struct rng rng = {1};

    while (n_pasts < N_ELEMENTS(pasts)) {
        const uint64_t who = rng_below(&rng, 1 + rng_below(&rng, 5));
        if (line.waiting.n == 0 || rng_chance(&rng, 520)) {
            last_of[who] = turns[n_pasts] = 1 + (last_of[who] > started ? last_of[who] : started);
            ck_assert(put(who << 32, 100));
            continue;
        }
        uint32_t next = 0;
        for (uint32_t i = 0; i < n_pasts; i++)
            if (turns[i] != 0 && (turns[next] == 0 || turns[i] < turns[next]))
                next = i;
        ck_assert_ptr_eq(past_line_start(&line), &pasts[next]);
        past_line_remove(&line, &pasts[next]);
        started = turns[next];
        turns[next] = 0;
    }
}
END_TEST

UNIT_MAIN("past_line", empty, nullptr, {
    tcase_add_test(tc, no_connection_takes_more_places_than_it_leaves);
    tcase_add_test(tc, no_connection_takes_more_bytes_than_it_leaves);
    tcase_add_test(tc, few_are_read_at_a_time);
    tcase_add_test(tc, connections_take_turns);
    tcase_add_test(tc, the_order_is_that_of_numbered_turns);
})
