#include "tests/support/unit.h"

#include "common/platform/net/connection_budget.h"
#include "common/platform/os/descriptors.h"
#include "common/pure/base/ids.h"

/* docs/reference/connections.md has the rows with four validators. */
static const struct {
    struct connection_budget budget;
    uint32_t clients;
} rows[] = {
    {{256, 4, 512}, 0},       {{1024, 4, 512}, 346},          {{4096, 4, 512}, 512},
    {{4096, 4, 5000}, 2445},  {{11264, 4, 8000}, 8000},       {{1024, 64, 512}, 0},
    {{4096, 64, 5000}, 1869}, {{UINT64_MAX, 64, 8000}, 8000},
};

START_TEST(the_limit_on_open_files_bounds_the_setting)
{
    ck_assert_uint_eq(connection_budget_clients(&rows[_i].budget), rows[_i].clients);
}
END_TEST

START_TEST(the_advised_limit_is_enough_and_not_much_more)
{
    struct connection_budget budget = rows[_i].budget;

    budget.open_files = connection_budget_needed(&budget);
    ck_assert_uint_eq(connection_budget_clients(&budget), budget.clients);
    budget.open_files -= DESCRIPTORS_LIMIT_MIN;
    ck_assert_uint_lt(connection_budget_clients(&budget), budget.clients);
}
END_TEST

UNIT_MAIN("connection_budget", nullptr, nullptr, {
    tcase_add_loop_test(tc, the_limit_on_open_files_bounds_the_setting, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, the_advised_limit_is_enough_and_not_much_more, 0, N_ELEMENTS(rows));
})
