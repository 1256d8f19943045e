#include "services/consensus/catchup/sync.h"

#include "tests/support/unit.h"

static struct wire_range range_of(uint32_t n, uint64_t tip_height)
{
    return (struct wire_range){.from_height = 1000, .blocks = {.n = n}, .tip_height = tip_height};
}

START_TEST(a_full_range_is_followed_by_the_next)
{
    const struct wire_range range = range_of(RANGE_ASKED, 1000 + RANGE_ASKED);

    ck_assert_uint_eq(sync_next_height(&range), 1000 + RANGE_ASKED);
}
END_TEST

START_TEST(the_last_range_is_checked_first)
{
    const struct wire_range range = range_of(RANGE_ASKED, 1000 + RANGE_ASKED - 1);

    ck_assert_uint_eq(sync_next_height(&range), 0);
}
END_TEST

START_TEST(a_short_range_is_checked_first)
{
    const struct wire_range ended = range_of(RANGE_ASKED - 1, 5000);
    const struct wire_range empty = range_of(0, 5000);

    ck_assert_uint_eq(sync_next_height(&ended), 0);
    ck_assert_uint_eq(sync_next_height(&empty), 0);
}
END_TEST

START_TEST(patience_follows_the_line)
{
    ck_assert_uint_eq(sync_next_patience_ms(0, 5), SYNC_PATIENCE_MIN_MS);
    ck_assert_uint_eq(sync_next_patience_ms(1000, 1000), 2000);
    ck_assert_uint_eq(sync_next_patience_ms(8000, 3000), 6000);
    ck_assert_uint_eq(sync_next_patience_ms(8000, 5), 4000);
    ck_assert_uint_eq(sync_next_patience_ms(8000, 60000), SYNC_PATIENCE_MAX_MS);
}
END_TEST

UNIT_MAIN("sync", NULL, NULL, {
    tcase_add_test(tc, patience_follows_the_line);
    tcase_add_test(tc, a_full_range_is_followed_by_the_next);
    tcase_add_test(tc, the_last_range_is_checked_first);
    tcase_add_test(tc, a_short_range_is_checked_first);
})
