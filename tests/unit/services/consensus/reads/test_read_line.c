#include "services/consensus/reads/read_line.h"

#include "tests/support/unit.h"

struct read {
    char name;
};

static struct read_line line;
static struct read reads[2 * READS_MAX];

static void empty(void)
{
    line = (struct read_line){.n = 0};
}

/* Capitals are one group; each other asker has its own. */
static struct read *put(uint8_t asker, struct read *read)
{
    return read_line_put(&line, asker < 'a' ? 0 : asker, &(struct key){{asker}}, read);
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
        ck_assert_int_eq(read_line_take(&line, 0)->name, *askers);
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
        ck_assert_int_eq(read_line_take(&line, 0)->name, 'a');
        ck_assert_ptr_null(put('b', &next));
    }
    expect_all("bab");
}
END_TEST

START_TEST(who_asks_most_makes_room)
{
    for (uint32_t i = 0; i < READS_MAX; i++)
        ck_assert_ptr_null(put(i % 2 == 0 ? 'a' : 'b', &reads[i]));
    ck_assert_ptr_eq(put('a', &reads[READS_MAX]), &reads[READS_MAX]);

    ck_assert_ptr_eq(put('c', &reads[READS_MAX]), &reads[READS_MAX - 1]);
    ck_assert_ptr_eq(read_line_take(&line, 2), &reads[READS_MAX]);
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
    for (uint32_t i = 0; i < READS_MAX; i++)
        ck_assert_ptr_null(put('A', &reads[i]));

    ck_assert_ptr_eq(put('B', &reads[READS_MAX]), &reads[READS_MAX - 1]);
    ck_assert_ptr_eq(read_line_take(&line, 1), &reads[READS_MAX]);
}
END_TEST

UNIT_MAIN("read_line", empty, NULL, {
    tcase_add_test(tc, askers_take_turns);
    tcase_add_test(tc, who_asks_one_after_the_other_is_not_preferred);
    tcase_add_test(tc, who_asks_most_makes_room);
    tcase_add_test(tc, further_keys_get_a_group_no_further_turns);
    tcase_add_test(tc, who_asks_most_in_a_group_makes_room);
})
