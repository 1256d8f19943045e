/* A voter that reads all of its parent's names is found, and no reader who was meant to. */
#include "services/cli/ops/governance/wide_voter.h"
#include "tests/support/unit.h"

static const struct {
    const char *id, *rights, *prefix, *parent_prefix, *voter;
    const char *narrowing;
} cases[] = {
    {"gateway-ann-1", "gateway/read", "", "", "ann",
     "apm2 capability amend gateway-ann-1 --prefix .voter/ --namespace shop"},
    {"@acme/gateway-$a", "gateway/read", "acme/", "acme/", "ann",
     "apm2 capability amend '@acme/gateway-$a' --prefix acme/.voter/ --namespace shop"},
    {"gateway-ann-1", "gateway/read", ".voter/", "", "ann", nullptr},
    {"gateway-ann-1", "gateway/read", "shop/", "", "ann", nullptr},
    {"gateway-ann-1", "gateway/read", "deploy/", "deploy/", "ann", nullptr},
    {"gateway-ann-1", "gateway/read", "", "", "bob", nullptr},
    {"gateway-ann-1", "lease/*", "", "", "ann", nullptr},
    {"auditor", "gateway/read", "", "", "ann", nullptr},
};

static json_t *row_of(const char *id, const char *subject, const char *rights, const char *prefix)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "id", id, "subject", subject, "rights",
                     rights, "resource_prefix", prefix, "state", "live", "parent", "top");
}

START_TEST(only_a_wide_voter_gets_a_narrowing)
{
    json_t *row = row_of(cases[_i].id, "ann", cases[_i].rights, cases[_i].prefix);
    json_t *rows = json_pack("[o, o, o]", row_of("top", "operator", "*/*", cases[_i].parent_prefix),
                             row, row_of("vote", cases[_i].voter, "adjudication/vote", "deploy/"));
    const struct advice narrowing = wide_voter_narrowing(row, "shop");

    ck_assert_pstr_eq(wide_voter_is(rows, row) ? narrowing.text : nullptr, cases[_i].narrowing);
    json_decref(rows);
}
END_TEST

UNIT_MAIN("wide_voter", nullptr, nullptr,
          { tcase_add_loop_test(tc, only_a_wide_voter_gets_a_narrowing, 0, N_ELEMENTS(cases)); })
