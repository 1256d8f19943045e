#include "common/pure/base/fair_line.h"

#include "tests/support/unit.h"

struct read {
    char name;
};

static struct fair_line line;
static struct read reads[2 * FAIR_LINE_MAX];

static void empty(void)
{
    line = (struct fair_line){.n = 0};
}

/* Capitals are one group; each other asker has its own. */
static struct read *put(uint8_t asker, struct read *read)
{
    return fair_line_put(&line, asker < 'a' ? 0 : asker, &(struct key){{asker}}, read);
}

static struct read *take_first(void)
{
    return fair_line_take(&line, 0);
}

/* Puts one read for each letter, which is its asker. */
static void put_all(const char *askers)
{
    for (uint32_t i = 0; askers[i] != 0; i++) {
        reads[i].name = askers[i];
        ck_assert_ptr_null(put((uint8_t)askers[i], &reads[i]));
    }
}

static void expect_all(const char *askers)
{
    for (; *askers != 0; askers++)
        ck_assert_int_eq(take_first()->name, *askers);
    ck_assert_uint_eq(line.n, 0);
}

START_TEST(askers_take_turns)
{
    put_all("aaaabbc");
    expect_all("abcabaa");
}
END_TEST

START_TEST(who_asks_one_after_the_other_is_not_preferred)
{
    struct read next = {'b'};
    put_all("aaa");
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(take_first()->name, 'a');
        ck_assert_ptr_null(put('b', &next));
    }
    expect_all("bab");
}
END_TEST

START_TEST(who_asks_most_makes_room)
{
    for (uint32_t i = 0; i < FAIR_LINE_MAX; i++)
        ck_assert_ptr_null(put(i % 2 == 0 ? 'a' : 'b', &reads[i]));
    ck_assert_ptr_eq(put('a', &reads[FAIR_LINE_MAX]), &reads[FAIR_LINE_MAX]);

    ck_assert_ptr_eq(put('c', &reads[FAIR_LINE_MAX]), &reads[FAIR_LINE_MAX - 1]);
    ck_assert_ptr_eq(fair_line_take(&line, 2), &reads[FAIR_LINE_MAX]);
}
END_TEST

START_TEST(further_keys_get_a_group_no_further_turns)
{
    put_all("AAABBCxx");
    expect_all("AxBxCABA");
}
END_TEST

START_TEST(who_asks_most_in_a_group_makes_room)
{
    for (uint32_t i = 0; i < FAIR_LINE_MAX; i++)
        ck_assert_ptr_null(put('A', &reads[i]));

    ck_assert_ptr_eq(put('B', &reads[FAIR_LINE_MAX]), &reads[FAIR_LINE_MAX - 1]);
    ck_assert_ptr_eq(fair_line_take(&line, 1), &reads[FAIR_LINE_MAX]);
}
END_TEST

UNIT_MAIN("fair_line", empty, nullptr, {
    tcase_add_test(tc, askers_take_turns);
    tcase_add_test(tc, who_asks_one_after_the_other_is_not_preferred);
    tcase_add_test(tc, who_asks_most_makes_room);
    tcase_add_test(tc, further_keys_get_a_group_no_further_turns);
    tcase_add_test(tc, who_asks_most_in_a_group_makes_room);
})
