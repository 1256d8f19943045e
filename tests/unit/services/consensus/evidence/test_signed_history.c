#include "services/consensus/evidence/signed_history.h"

#include "tests/support/unit.h"

constexpr unsigned N = 4;

static struct signed_history *history;
static struct span earlier;

static void fresh(void)
{
    history = signed_history_new(N);
    earlier = span_of(nullptr, 0);
}

static void done(void)
{
    signed_history_destroy(&history);
}

static enum signed_history_verdict see(enum wire_id what, struct rank rank, const char *says,
                                       uint64_t now_ms)
{
    return signed_history_add(
        history, &(struct signed_statement){what, 2, rank, span_of(says, strlen(says))}, now_ms,
        &earlier);
}

#define RANK(seq) ((struct rank){1, 7, (seq)})

START_TEST(another_statement_finds_the_first)
{
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "B", 1001), SIGNED_HISTORY_DIFFERS);
    ck_assert(span_eq(earlier, span_of("A", 1)));
    /* The first stands: a third finds it, too. */
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "C", 1002), SIGNED_HISTORY_DIFFERS);
    ck_assert(span_eq(earlier, span_of("A", 1)));
}
END_TEST

START_TEST(what_was_not_signed_gives_way)
{
    struct signed_statement other = {WIRE_vote, 2, RANK(3), span_of("BB", 2)};

    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "BB", 1001), SIGNED_HISTORY_DIFFERS);
    signed_history_replace(history, &other);
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "BB", 1002), SIGNED_HISTORY_AGAIN);
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1003), SIGNED_HISTORY_DIFFERS);
    ck_assert(span_eq(earlier, other.bytes));
    ck_assert_uint_eq(signed_history_n(history), 1);
}
END_TEST

START_TEST(types_ranks_and_validators_are_apart)
{
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_commit_vote, RANK(3), "B", 1000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_signed_header, RANK(3), "C", 1000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_vote, RANK(4), "D", 1000), SIGNED_HISTORY_NEW);
    struct signed_statement other = {WIRE_vote, 1, RANK(3), span_of("E", 1)};
    ck_assert_int_eq(signed_history_add(history, &other, 1000, &earlier), SIGNED_HISTORY_NEW);
    ck_assert_uint_eq(signed_history_n(history), 5);
}
END_TEST

START_TEST(a_resend_of_the_newest_is_never_a_replay)
{
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1000), SIGNED_HISTORY_NEW);
    for (uint64_t now_ms = 1200; now_ms < 120000; now_ms += 200)
        ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", now_ms), SIGNED_HISTORY_AGAIN);
}
END_TEST

/* A resend that was under way when the next vote came, or a link that was slow. */
START_TEST(nor_is_one_that_was_just_overtaken)
{
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_vote, RANK(4), "B", 60000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 60000 + SIGNED_HISTORY_OLD_MS / 2),
                     SIGNED_HISTORY_AGAIN);
}
END_TEST

START_TEST(one_long_overtaken_is)
{
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1000), SIGNED_HISTORY_NEW);
    ck_assert_int_eq(see(WIRE_vote, RANK(4), "B", 2000), SIGNED_HISTORY_NEW);
    for (uint64_t now_ms = 3000; now_ms <= 2000 + SIGNED_HISTORY_OLD_MS; now_ms += 500)
        (void)see(WIRE_vote, RANK(4), "B", now_ms);
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 3500 + SIGNED_HISTORY_OLD_MS),
                     SIGNED_HISTORY_REPLAYED);
}
END_TEST

START_TEST(an_old_one_does_not_wipe_out_a_newer)
{
    struct rank new = {1, 900, 3};

    /* Same place in the table. */
    for (uint64_t term = 899; term > 1; term--) {
        struct rank old = {1, term, 3};
        ck_assert_int_eq(see(WIRE_vote, new, "new", 1000) != SIGNED_HISTORY_DIFFERS, 1);
        (void)see(WIRE_vote, old, "old", 1000);
        ck_assert_uint_eq(signed_history_find(history, WIRE_vote, 2, new).size, 3);
    }
}
END_TEST

START_TEST(votes_for_nothing_hide_no_contradiction)
{
    signed_history_reach(history, RANK(100));
    for (uint64_t seq = 101; seq < 5000; seq++)
        (void)see(WIRE_vote, RANK(seq), "nothing", 1000);
    for (uint64_t seq = 1; seq <= 100; seq++)
        ck_assert_int_eq(see(WIRE_vote, RANK(seq), "A", 1000), SIGNED_HISTORY_NEW);
    for (uint64_t seq = 101; seq < 5000; seq++)
        (void)see(WIRE_vote, RANK(seq), "nothing", 1000);
    for (uint64_t seq = 1; seq <= 100; seq++)
        ck_assert_int_eq(see(WIRE_vote, RANK(seq), "B", 1000), SIGNED_HISTORY_DIFFERS);
}
END_TEST

/* A validator that was ahead of us contradicts itself when we have followed. */
START_TEST(what_came_early_is_found)
{
    signed_history_reach(history, RANK(2));
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "A", 1000), SIGNED_HISTORY_NEW);
    signed_history_reach(history, RANK(9));
    ck_assert_int_eq(see(WIRE_vote, RANK(3), "B", 1000), SIGNED_HISTORY_DIFFERS);
    ck_assert_uint_eq(signed_history_find(history, WIRE_vote, 2, RANK(3)).size, 1);
}
END_TEST

START_TEST(memory_does_not_grow)
{
    for (uint64_t seq = 1; seq < 100000; seq++)
        (void)see(WIRE_vote, RANK(seq), "vote", seq);
    ck_assert_uint_le(signed_history_n(history), 1024);
    ck_assert_uint_eq(signed_history_find(history, WIRE_vote, 2, RANK(99999)).size, 4);
    ck_assert_uint_eq(signed_history_find(history, WIRE_vote, 2, RANK(5)).size, 0);
}
END_TEST

UNIT_MAIN("history", fresh, done, {
    tcase_add_test(tc, another_statement_finds_the_first);
    tcase_add_test(tc, what_was_not_signed_gives_way);
    tcase_add_test(tc, types_ranks_and_validators_are_apart);
    tcase_add_test(tc, a_resend_of_the_newest_is_never_a_replay);
    tcase_add_test(tc, nor_is_one_that_was_just_overtaken);
    tcase_add_test(tc, one_long_overtaken_is);
    tcase_add_test(tc, an_old_one_does_not_wipe_out_a_newer);
    tcase_add_test(tc, votes_for_nothing_hide_no_contradiction);
    tcase_add_test(tc, what_came_early_is_found);
    tcase_add_test(tc, memory_does_not_grow);
})
