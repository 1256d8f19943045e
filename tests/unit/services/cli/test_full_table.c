/* full_table: a share above the whole table is noticed. */
#include "services/cli/ops/submit/full_table.h"

#include "tests/support/unit.h"

START_TEST(a_share_above_the_table_is_noticed)
{
    json_t *limits = json_pack("{s:{s:i}}", "parameters", "leases_max", 100);

    ck_assert_uint_eq(full_table_exceeded(limits, "leases_max", 100), 0);
    ck_assert_uint_eq(full_table_exceeded(limits, "leases_max", 101), 100);
    ck_assert_uint_eq(full_table_exceeded(nullptr, "leases_max", 101), 0);
    json_decref(limits);
}
END_TEST

UNIT_MAIN("full_table", nullptr, nullptr,
          { tcase_add_test(tc, a_share_above_the_table_is_noticed); })
