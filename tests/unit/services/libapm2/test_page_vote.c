/* page_vote: pages that differ, for f = 1. The first two nodes are the preferred ones. */
#include "services/libapm2/observe/page_vote.h"

#include <string.h>

#include "tests/support/unit.h"

static struct page_vote vote;
static const char *kind;

static void setup(void)
{
    kind = "N";
}

static void teardown(void)
{
    page_vote_release(&vote);
}

/* In a page such as "1-3", the id a has the value 1, b has none, and c has 3. */
static json_t *page_of(const char *digits, size_t n)
{
    json_t *values = json_array();

    for (size_t i = 0; i < n; i++)
        if (digits[i] != '-')
            json_array_append_new(values, json_pack("{s:s#, s:s, s:i}", "id", &"abc"[i], 1, "kind",
                                                    kind, "value", digits[i] - '0'));
    return json_pack("{s:o}", "values", values);
}

/* `round` has each node's page, with blanks between them. `expected` is nullptr for no result. */
static void expect(const char *round, const char *expected)
{
    json_t *pages = json_array();

    for (size_t n; (n = strcspn(round, " ")) > 0; round += n + (round[n] != 0))
        json_array_append_new(pages, page_of(round, n));
    json_t *page = page_vote_take(&vote, pages, 2, 2);
    json_t *wanted = expected != nullptr ? page_of(expected, strlen(expected)) : nullptr;
    ck_assert(wanted != nullptr ? json_equal(page, wanted) : page == nullptr);
    json_decref(wanted);
    json_decref(page);
    json_decref(pages);
}

START_TEST(each_value_needs_two_nodes_in_some_round)
{
    expect("11 12", nullptr);
    expect("23 33", "13");
}

START_TEST(a_liar_neither_adds_nor_hides_nor_changes_a_value)
{
    expect("-99 1-3", nullptr);
    expect("-99 1-3 1-3", "1-3");
}

START_TEST(nodes_that_lack_the_readers_own_write_do_not_decide)
{
    expect("2 3 1 1", nullptr);
}

START_TEST(a_busy_counter_lies_between_honest_totals)
{
    kind = "counter:n";
    for (int round = 0; round < 3; round++)
        expect("9 2 3", nullptr);
    expect("9 2", nullptr);
    expect("9 2 3", "3");
}

START_TEST(other_values_have_no_median)
{
    for (int round = 0; round < 5; round++)
        expect("9 2 3", nullptr);
}

UNIT_MAIN("page_vote", setup, teardown, {
    tcase_add_test(tc, each_value_needs_two_nodes_in_some_round);
    tcase_add_test(tc, a_liar_neither_adds_nor_hides_nor_changes_a_value);
    tcase_add_test(tc, nodes_that_lack_the_readers_own_write_do_not_decide);
    tcase_add_test(tc, a_busy_counter_lies_between_honest_totals);
    tcase_add_test(tc, other_values_have_no_median);
})
