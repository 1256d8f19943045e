/* date: the forms that logs, proofs and commands print. */
#include "common/platform/os/date.h"

#include "tests/support/unit.h"

START_TEST(a_time_is_printed_in_utc)
{
    ck_assert_int_eq(setenv("TZ", "JST-9", 1), 0);
    ck_assert_str_eq(date_in_seconds(1799055000999).text, "2027-01-04T09:30:00Z");
    ck_assert_str_eq(date_in_milliseconds(1799055000007).text, "2027-01-04T09:30:00.007Z");
}
END_TEST

START_TEST(the_largest_time_fits)
{
    ck_assert_str_eq(date_in_milliseconds(UINT64_MAX).text, "584556019-04-03T14:25:51.615Z");
}
END_TEST

UNIT_MAIN("date", nullptr, nullptr, {
    tcase_add_test(tc, a_time_is_printed_in_utc);
    tcase_add_test(tc, the_largest_time_fits);
})
