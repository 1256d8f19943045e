/* restamp: when a report is signed again, for f = 1. */
#include "services/libapm2/observe/restamp.h"

#include "tests/support/unit.h"

constexpr uint64_t LIE = 9000;

static const struct {
    const char *what;
    uint64_t named[3];
    uint32_t n_items, n_restamps;
    bool counts_repeats, may_be_somewhere;
    enum restamp_move move;
    uint64_t stamp;
} rows[] = {
    {"no node has named a stamp", {0}, 1, 0, false, false, RESTAMP_WAIT, 0},
    {"a liar cannot raise the stamp", {LIE, 50}, 1, 0, false, false, RESTAMP_SIGN, 50},
    {"nor lower it, once all have answered", {1, 50, 51}, 1, 1, false, false, RESTAMP_SIGN, 50},
    {"puts may be repeated on one node's word", {50}, 9, 0, false, true, RESTAMP_SIGN, 50},
    {"additions may not", {50}, 1, 0, true, false, RESTAMP_WAIT, 0},
    {"additions that no node has", {50, 50}, 9, 0, true, false, RESTAMP_SIGN, 50},
    {"a lone addition whose copy is removed", {50, 50}, 1, 0, true, true, RESTAMP_SIGN, 50},
    {"other additions would count twice", {50, 50}, 9, 0, true, true, RESTAMP_GIVE_UP, 0},
    {"it ends", {50, 50}, 1, 8, false, false, RESTAMP_GIVE_UP, 0},
};

START_TEST(refusals_decide)
{
    struct restamp_facts facts = {.n_needed = 2,
                                  .n_required = 2,
                                  .n_restamps = rows[_i].n_restamps,
                                  .n_items = rows[_i].n_items,
                                  .counts_repeats = rows[_i].counts_repeats,
                                  .may_be_somewhere = rows[_i].may_be_somewhere};
    uint64_t stamp = 0;

    for (; facts.n < 3 && rows[_i].named[facts.n] != 0; facts.n++)
        facts.words[facts.n].least_stamp = rows[_i].named[facts.n];
    ck_assert_msg(restamp_after_refusals(&facts, &stamp) == rows[_i].move, "%s", rows[_i].what);
    ck_assert_uint_eq(stamp, rows[_i].stamp);
}

START_TEST(one_node_moves_a_removal_only_up_to_the_clocks)
{
    struct restamp_facts facts = {.n_needed = 2, .n = 3, .words = {{0, 20}, {0, 21}, {0, 22}}};

    ck_assert_uint_eq(restamp_after_removal(&facts), 0);
    facts.words[0].least_stamp = LIE;
    ck_assert_uint_eq(restamp_after_removal(&facts), 22);
    facts.words[1].least_stamp = 70;
    ck_assert_uint_eq(restamp_after_removal(&facts), 70);
    facts.n_restamps = 2;
    ck_assert_uint_eq(restamp_after_removal(&facts), 0);
}

UNIT_MAIN("restamp", nullptr, nullptr, {
    tcase_add_loop_test(tc, refusals_decide, 0, sizeof(rows) / sizeof(rows[0]));
    tcase_add_test(tc, one_node_moves_a_removal_only_up_to_the_clocks);
})
