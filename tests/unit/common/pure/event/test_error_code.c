#include "common/pure/event/error_code.h"

#include "common/pure/event/refusal.h"
#include "common/pure/observe/report.h"
#include "tests/support/unit.h"

static const struct {
    const char *name;
    struct error_code code;
} names[] = {
    {"PRUNED", {APM_ERR_PRUNED, OUTCOME_APPLIED}},
    {"FAILED", {APM_ERR_FAILED, OUTCOME_APPLIED}},
    {"NO_RIGHT", {APM_ERR_END, OUTCOME_NO_RIGHT}},
    {"LEASE_LOST", {APM_ERR_LEASE_LOST, OUTCOME_LEASE_LOST}},
    {"OF_A_LATER_VERSION", {APM_ERR_END, OUTCOME_APPLIED}},
    {"NO_RIGHTS", {APM_ERR_END, OUTCOME_APPLIED}},
    {"", {APM_ERR_END, OUTCOME_APPLIED}},
};

START_TEST(a_name_gives_its_codes)
{
    const struct error_code code = error_code_of(names[_i].name);

    ck_assert_int_eq(code.err, names[_i].code.err);
    ck_assert_int_eq(code.outcome, names[_i].code.outcome);
}
END_TEST

UNIT_MAIN("error_code", nullptr, nullptr,
          { tcase_add_loop_test(tc, a_name_gives_its_codes, 0, N_ELEMENTS(names)); })
