#include "services/libapm2/transport/agreement.h"
#include "tests/support/unit.h"

/* "Aa" tells the fact A, and beside it a; "  " has told nothing. */
static struct opinion told(const char *text)
{
    struct opinion opinion = {.has_answered = text[0] != ' '};

    opinion.fact.b[0] = (uint8_t)text[0];
    opinion.all.b[0] = (uint8_t)text[0];
    opinion.all.b[1] = (uint8_t)text[1];
    return opinion;
}

static const struct row {
    const char *label;
    const char *told; /* two letters for each of four validators; the first speaks */
    bool is_reached;
} rows[] = {
    {"a liar alone", "Xa      ", false},
    {"a liar whom the others contradict", "XaAaAa  ", false},
    {"an honest one alone", "Aa      ", false},
    {"two the same", "Aa  Aa  ", true},
    {"two and a liar", "AaXa  Aa", true},
    {"the same fact at different moments", "AaAb    ", false},
    {"the same moment in the end", "AaAbAa  ", true},
};

START_TEST(one_honest_validator_at_least)
{
    const struct row *row = &rows[_i];
    struct opinion opinions[4];

    for (uint32_t i = 0; i < 4; i++)
        opinions[i] = told(row->told + 2 * (size_t)i);
    bool is_reached = agreement_reached(opinions, 4, 0, agreement_needed(4));
    ck_assert_msg(is_reached == row->is_reached, "%s: got %d", row->label, is_reached);
}
END_TEST

START_TEST(as_many_as_may_lie_and_one)
{
    ck_assert_uint_eq(agreement_needed(1), 1);
    ck_assert_uint_eq(agreement_needed(3), 1);
    ck_assert_uint_eq(agreement_needed(4), 2);
    ck_assert_uint_eq(agreement_needed(6), 2);
    ck_assert_uint_eq(agreement_needed(7), 3);
}
END_TEST

START_TEST(only_facts_contradict)
{
    struct opinion one = told("Aa"), later = told("Ab"), liar = told("Xa"), silent = told("  ");

    ck_assert(!agreement_contradicts(&one, &later));
    ck_assert(!agreement_contradicts(&one, &silent));
    ck_assert(agreement_contradicts(&one, &liar));
}
END_TEST

UNIT_MAIN("agreement", nullptr, nullptr, {
    tcase_add_loop_test(tc, one_honest_validator_at_least, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, as_many_as_may_lie_and_one);
    tcase_add_test(tc, only_facts_contradict);
})
