/* "Several prefixes" in docs/reference/etcd.md. */
#include <stdio.h>

#include "common/pure/etcd/key_space.h"
#include "tests/support/unit.h"

static const char *const prefixes[] = {"locks/", "config/db/", "v~1", "config/"};

/* In a key or an end, `_` stands for the byte 0. */
static struct span bytes_of(const char *text, uint8_t room[32])
{
    for (size_t i = 0; text[i] != 0; i++)
        room[i] = text[i] == '_' ? 0 : (uint8_t)text[i];
    return span_of(room, strlen(text));
}

static const char *const ranges[][3] = {
    {"prod", "", "locks/prod"},
    {"locks/prod", "", "locks/prod"},
    {"locks/config/a", "", "locks/config/a"},
    {"config/a b", "", "config/a!20b"},
    {"config", "", "locks/config"},
    {"v~1", "", "v~1"},
    {"v~1~", "", "v~1~7e"},
    {"config/", "", "empty"},
    {"config/", "config0", "config/!00 config0"},
    {"config/", "config/b", "config/!00 config/b"},
    {"config/a", "config/b", "config/a config/b"},
    {"config/db/", "config/db0", "config/db/ config/db0"},
    {"config/", "config/_", "empty"},
    {"config/b", "config/a", "empty"},
    {"config/b", "a", "empty"},
    {"config/b", "config/_", "empty"},
    {"v~1", "v~2", "v~1 v~2"},
    {"v~1", "v~1_", "v~1"},
    {"p", "q", "locks/p locks/q"},
    {"a", "config/", "locks/a locks/config/"},
    {"config0", "locks/", "locks/config0 locks/locks/"},
    {"w", "_", "locks/w locks0"},
    {"_", "_", "refused"},
    {"c", "d", "refused"},
    {"a", "config/_", "refused"},
    {"config/a", "_", "refused"},
    {"config/a", "config0_", "refused"},
    {"config/", "locks0", "refused"},
};

START_TEST(a_range_lies_within_one_prefix)
{
    const struct key_space space = key_space_of(prefixes, N_ELEMENTS(prefixes), "locks/");
    uint8_t bytes[2][32];
    const struct span key = bytes_of(ranges[_i][0], bytes[0]);
    const struct span end = bytes_of(ranges[_i][1], bytes[1]);
    struct etcd_name room[2];
    const struct etcd_range range = key_space_range(&space, key, end, room);
    char text[80];

    if (range.kind == ETCD_RANGE_EMPTY)
        (void)snprintf(text, sizeof(text), key_space_holds(&space, key, end) ? "empty" : "refused");
    else
        (void)snprintf(text, sizeof(text), "%s%s%s", range.from,
                       range.kind == ETCD_RANGE_MANY ? " " : "", range.to);
    ck_assert_str_eq(text, ranges[_i][2]);
}
END_TEST

START_TEST(with_one_prefix_every_key_lies_below_it)
{
    const struct key_space space = key_space_of(prefixes, 1, "locks/");
    uint8_t bytes[2][32];
    const struct span key = bytes_of(ranges[_i][0], bytes[0]);
    const struct span end = bytes_of(ranges[_i][1], bytes[1]);
    struct etcd_name rooms[2][2];
    const struct etcd_range range = key_space_range(&space, key, end, rooms[0]);
    const struct etcd_range wanted = etcd_range_of("locks/", key, end, rooms[1]);

    ck_assert(key_space_holds(&space, key, end) && !key_space_is_bare_prefix(&space, key));
    ck_assert(etcd_range_eq(&range, &wanted));
}
END_TEST

START_TEST(prefixes_are_sorted_and_none_covers_another)
{
    const struct key_space space = key_space_of(prefixes, N_ELEMENTS(prefixes), "locks/");

    ck_assert_uint_eq(space.n_prefixes, 3);
    ck_assert_str_eq(space.prefixes[0], "config/");
    ck_assert_str_eq(space.prefixes[1], "locks/");
    ck_assert_str_eq(space.prefixes[2], "v~1");
}
END_TEST

UNIT_MAIN("key_space", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_range_lies_within_one_prefix, 0, N_ELEMENTS(ranges));
    tcase_add_loop_test(tc, with_one_prefix_every_key_lies_below_it, 0, N_ELEMENTS(ranges));
    tcase_add_test(tc, prefixes_are_sorted_and_none_covers_another);
})
