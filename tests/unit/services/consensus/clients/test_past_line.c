#include "services/consensus/clients/past_line.h"

#include "tests/support/unit.h"

struct past_outcome {
    uint64_t connection;
};

static struct past_line line;
static struct past_outcome pasts[2 * PAST_LINE_MAX];
static uint32_t n_pasts;

static void empty(void)
{
    memset(&line, 0, sizeof(line));
    n_pasts = 0;
}

static bool put(uint64_t connection, uint64_t bytes)
{
    pasts[n_pasts].connection = connection;
    return past_line_put(&line, connection, bytes, &pasts[n_pasts++]);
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
    const struct past_outcome *past = past_line_start(&line);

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
    while (line.n > 0)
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

UNIT_MAIN("past_line", empty, NULL, {
    tcase_add_test(tc, no_connection_takes_more_places_than_it_leaves);
    tcase_add_test(tc, no_connection_takes_more_bytes_than_it_leaves);
    tcase_add_test(tc, few_are_read_at_a_time);
    tcase_add_test(tc, connections_take_turns);
})
