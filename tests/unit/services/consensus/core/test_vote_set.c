/* vote_set: what votes add up to, and that nobody pushes out another's. */
#include "tests/support/unit.h"

#include "services/consensus/core/vote_set.h"

#define RANK ((struct rank){1, 7, 3})

static struct vote_set set;

/* A ballot for block `name`, told apart by its voter in the signature. */
static struct ballot ballot_for(struct rank rank, uint32_t voter, char name)
{
    struct ballot ballot = {.rank = rank, .parent_rank = {1, 7, 2}};
    ballot.block.b[0] = (uint8_t)name;
    ballot.parent.b[0] = 'P';
    ballot.sig.b[0] = (uint8_t)(voter + 1);
    return ballot;
}

static enum vote_verdict cast(struct rank rank, uint32_t voter, char name)
{
    struct ballot ballot = ballot_for(rank, voter, name);
    return vote_set_add(&set, voter, &ballot);
}

static uint64_t agreeing(char name)
{
    struct ballot ballot = ballot_for(RANK, 0, name);
    return vote_set_agreeing(&set, &ballot);
}

static void one_vote_of_four(void)
{
    vote_set_init(&set, 4);
    ck_assert_int_eq(cast(RANK, 0, 'A'), VOTE_COUNTED);
}

static const struct row {
    const char *label;
    struct rank rank;
    uint32_t voter;
    char block;
    enum vote_verdict want;
} rows[] = {
    {"another validator", {1, 7, 3}, 1, 'A', VOTE_COUNTED},
    {"another validator, another block", {1, 7, 3}, 1, 'B', VOTE_COUNTED},
    {"the same vote again", {1, 7, 3}, 0, 'A', VOTE_REPEATED},
    {"another block", {1, 7, 3}, 0, 'B', VOTE_EQUIVOCATED},
    {"another block, of an earlier term", {1, 6, 3}, 0, 'B', VOTE_COUNTED},
    {"another block, later", {1, 7, 4}, 0, 'B', VOTE_COUNTED},
    {"the last of the set", {1, 7, 3}, 3, 'A', VOTE_COUNTED},
    {"an index past the set", {1, 7, 3}, 4, 'A', VOTE_STRANGER},
    {"an index past the bits", {1, 7, 3}, 64, 'A', VOTE_STRANGER},
};

START_TEST(verdicts)
{
    const struct row *row = &rows[_i];

    enum vote_verdict got = cast(row->rank, row->voter, row->block);
    ck_assert_msg(got == row->want, "%s: got %d, want %d", row->label, got, row->want);
}
END_TEST

START_TEST(the_first_vote_stands)
{
    ck_assert_int_eq(cast(RANK, 0, 'B'), VOTE_EQUIVOCATED);
    ck_assert_int_eq(cast(RANK, 1, 'B'), VOTE_COUNTED);
    ck_assert_uint_eq(agreeing('A'), 1u << 0);
    ck_assert_uint_eq(agreeing('B'), 1u << 1);
    ck_assert_uint_eq(agreeing('C'), 0);
}
END_TEST

/* Of each voter the newest votes are kept, in whatever order they come. */
START_TEST(only_own_votes_are_pushed_out)
{
    static const uint64_t seqs[] = {9, 5, 7, 8, 6}; /* 3 is there */

    ck_assert_int_eq(cast(RANK, 1, 'A'), VOTE_COUNTED);
    for (size_t i = 0; i < N_ELEMENTS(seqs); i++)
        ck_assert_int_eq(cast((struct rank){1, 7, seqs[i]}, 0, 'A'), VOTE_COUNTED);
    ck_assert_int_eq(cast((struct rank){1, 7, 4}, 0, 'A'), VOTE_STALE);
    for (uint64_t seq = 1; seq <= 9; seq++) {
        const struct ballot *kept = vote_set_find(&set, 0, (struct rank){1, 7, seq});
        ck_assert((kept != nullptr) == (seq > 9 - BALLOTS_KEPT));
    }
    ck_assert_ptr_nonnull(vote_set_find(&set, 1, RANK));
    ck_assert_ptr_null(vote_set_find(&set, 64, RANK));
}
END_TEST

/* The same block on another parent is another statement: no signature fits both. */
START_TEST(a_vote_is_its_whole_statement)
{
    struct ballot ballot = ballot_for(RANK, 1, 'A');
    ballot.parent.b[0] = 'Q';
    ck_assert_int_eq(vote_set_add(&set, 1, &ballot), VOTE_COUNTED);
    ballot = ballot_for(RANK, 2, 'A');
    ballot.parent_rank.seq = 1;
    ck_assert_int_eq(vote_set_add(&set, 2, &ballot), VOTE_COUNTED);
    ck_assert_uint_eq(agreeing('A'), 1u << 0);
    ck_assert_int_eq(vote_set_add(&set, 0, &ballot), VOTE_EQUIVOCATED);
}
END_TEST

START_TEST(a_quorum_makes_a_certificate)
{
    static struct qc qc;
    static struct cc cc;
    const struct ballot a = ballot_for(RANK, 0, 'A');
    const struct ballot b = ballot_for(RANK, 1, 'B');

    ck_assert_int_eq(cast(RANK, 3, 'A'), VOTE_COUNTED);
    ck_assert_int_eq(cast(RANK, 1, 'B'), VOTE_COUNTED);
    ck_assert(!vote_set_qc(&set, &a, &qc));
    ck_assert(!vote_set_cc(&set, &a, &cc));
    ck_assert_int_eq(cast(RANK, 2, 'A'), VOTE_COUNTED);
    ck_assert(!vote_set_qc(&set, &b, &qc)); /* B has one vote still */
    ck_assert(vote_set_qc(&set, &a, &qc));
    ck_assert(vote_set_cc(&set, &a, &cc));

    ck_assert(rank_eq(qc.rank, RANK) && rank_eq(cc.rank, RANK));
    ck_assert(rank_eq(qc.parent_rank, (struct rank){1, 7, 2}));
    ck_assert_uint_eq(qc.block.b[0], 'A');
    ck_assert_uint_eq(qc.parent.b[0], 'P');
    ck_assert_uint_eq(cc.block.b[0], 'A');
    ck_assert_uint_eq(qc.signers, 0xd);
    ck_assert_uint_eq(cc.signers, 0xd);
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_uint_eq(qc.sigs[i].b[0], i == 1 ? 0 : i + 1);
        ck_assert_uint_eq(cc.sigs[i].b[0], i == 1 ? 0 : i + 1);
    }
}
END_TEST

/* For every size of set: one less than a quorum makes none, a quorum makes one of exactly
 * its size however many more there are. */
START_TEST(exactly_a_quorum_signs)
{
    static struct qc qc;
    const struct ballot ballot = ballot_for(RANK, 0, 'A');
    uint32_t n = (uint32_t)_i;
    uint32_t wanted = quorum_size(n);

    vote_set_init(&set, n);
    for (uint32_t voter = n; voter-- > 0;) {
        ck_assert_int_eq(cast(RANK, voter, 'A'), VOTE_COUNTED);
        ck_assert(vote_set_qc(&set, &ballot, &qc) == (n - voter >= wanted));
    }
    ck_assert_uint_eq((uint32_t)__builtin_popcountll(qc.signers), wanted);
}
END_TEST

START_TEST(an_empty_set_is_our_bug)
{
    vote_set_init(&set, 0);
}
END_TEST

UNIT_MAIN("vote_set", one_vote_of_four, nullptr, {
    tcase_add_loop_test(tc, verdicts, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, the_first_vote_stands);
    tcase_add_test(tc, only_own_votes_are_pushed_out);
    tcase_add_test(tc, a_vote_is_its_whole_statement);
    tcase_add_test(tc, a_quorum_makes_a_certificate);
    tcase_add_loop_test(tc, exactly_a_quorum_signs, 1, VALIDATORS_MAX + 1);
    tcase_add_test_raise_signal(tc, an_empty_set_is_our_bug, SIGABRT);
})
