/* history: a stamp counts if f other peers confirm it, or if none contradicts it. */
#include "common/pure/fetch/history.h"

#include "tests/support/unit.h"

static struct stamp_tally tally;
static struct history_stamp truth[3];

static void claim(void)
{
    tally = (struct stamp_tally){.first = 10, .n = 3};
    for (uint8_t i = 0; i < 3; i++)
        tally.claimed[i] = truth[i] = history_stamp_of(&(struct hash){{i}}, 1000u + i);
}

START_TEST(one_witness_outweighs_a_liar)
{
    const struct history_stamp lies[3] = {0};

    claim();
    ck_assert_uint_eq(stamp_tally_doubted(&tally, 1), 0);
    stamp_tally_hear(&tally, 10, span_of(lies, sizeof(lies)));
    stamp_tally_hear(&tally, 11, span_of(&truth[1], 2 * sizeof(truth[0])));
    ck_assert(!stamp_tally_is_confirmed(&tally, 1));
    ck_assert_uint_eq(stamp_tally_doubted(&tally, 1), 10);
    stamp_tally_hear(&tally, 10, span_of(truth, sizeof(truth)));
    ck_assert(stamp_tally_is_confirmed(&tally, 1));
    ck_assert_uint_eq(stamp_tally_doubted(&tally, 1), 0);
    ck_assert_uint_eq(stamp_tally_doubted(&tally, 2), 10);
}
END_TEST

START_TEST(answers_out_of_range_say_nothing)
{
    claim();
    stamp_tally_hear(&tally, 0, span_of(truth, sizeof(truth)));
    stamp_tally_hear(&tally, UINT64_MAX, span_of(truth, sizeof(truth)));
    stamp_tally_hear(&tally, 12, span_of(truth, sizeof(truth[0]) - 1));
    ck_assert_uint_eq(stamp_tally_doubted(&tally, 1), 0);
    ck_assert(!stamp_tally_is_confirmed(&tally, 1));
}
END_TEST

UNIT_MAIN("stamp_tally", nullptr, nullptr, {
    tcase_add_test(tc, one_witness_outweighs_a_liar);
    tcase_add_test(tc, answers_out_of_range_say_nothing);
})
