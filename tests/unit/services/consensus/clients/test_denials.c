/* The rate limit of the log of denied requests. */
#include "services/consensus/clients/denials.h"

#include "tests/support/unit.h"

START_TEST(a_flood_gets_ten_lines_in_ten_seconds_and_is_counted)
{
    struct denial_limit limit = {0};
    uint32_t n_lines = 0, n_skipped = 0;

    for (uint64_t now_ms = 5000; now_ms < 15000; now_ms++)
        n_lines += denial_limit_take(&limit, now_ms, &n_skipped);
    ck_assert_uint_eq(n_lines, 10);
    ck_assert(denial_limit_take(&limit, 15000, &n_skipped));
    ck_assert_uint_eq(n_skipped, 9990);
    ck_assert(denial_limit_take(&limit, 15000, &n_skipped));
    ck_assert_uint_eq(n_skipped, 0);
}
END_TEST

UNIT_MAIN("denials", nullptr, nullptr,
          { tcase_add_test(tc, a_flood_gets_ten_lines_in_ten_seconds_and_is_counted); })
