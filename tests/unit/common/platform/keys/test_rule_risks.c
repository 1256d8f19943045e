/* The recipes of docs/identities.md are accepted, and the mistakes that it names are refused. */
#include "common/platform/keys/caller_file.h"
#include "tests/support/unit.h"

#define GITHUB "https://token.actions.githubusercontent.com"
#define GITLAB "https://gitlab.com"
#define GOOGLE "https://accounts.google.com"
#define ENTRA "https://login.microsoftonline.com/7f1c/v2.0"
#define KEYCLOAK "https://id.example.net/realms/staff"
#define OTHER "https://id.example.net"
#define MAIN "ref=refs/heads/main"

static const struct {
    const char *issuer;
    const char *claims[3];
    const char *risk; /* words of it */
    bool is_voter;
} cases[] = {
    {.issuer = GITHUB, {"repository_id=42", MAIN}},
    {.issuer = GITHUB, {"sub=repo:acme/*", MAIN}},
    {.issuer = GITHUB, {"sub=repo:acme@*", MAIN}},
    {.issuer = GITHUB, {"sub=repo:acme@12/*", MAIN}},
    {.issuer = GITHUB, {"sub=repo:acme@12/shop@34:ref:refs/heads/main"}},
    {.issuer = GITHUB, {"sub=repository_owner:acme"}},
    {.issuer = GITHUB, {"sub=environment:live:repository_owner:acme"}},
    {.issuer = GITHUB, {"repository=acme/*", MAIN}},
    {.issuer = GITHUB, {"enterprise=acme"}},
    {.issuer = GITHUB, {"repository_id=42", "environment=live", "ref=refs/tags/*"}},
    {.issuer = GITHUB, {MAIN}, "repositories"},
    {.issuer = GITHUB, {"actor=ann"}, "repositories"},
    {.issuer = GITHUB, {"job_workflow_ref=acme/ci/x.yml@refs/heads/main"}, "repositories"},
    {.issuer = GITHUB, {"sub=job_workflow_ref:acme/ci/x.yml@refs/heads/main"}, "repositories"},
    {.issuer = GITHUB, {"sub=environment:live"}, "repositories"},
    {.issuer = GITHUB, {"sub=repo:acme*", MAIN}, "repositories"},
    {.issuer = GITHUB, {"sub=repo:*", MAIN}, "repositories"},
    {.issuer = GITHUB, {"repository_id=42", "repository_id=4*", "ref=x"}, "repositories"},
    {.issuer = GITHUB, {"repository_id=42", "environment=live"}, "any branch"},
    {.issuer = GITHUB, {"repository_id=42", "environment=live", "ref=*"}},
    {.issuer = GITLAB, {"sub=project_path:acme/shop:ref_type:branch:ref:main", "environment=live"}},
    {.issuer = GITHUB, {"repository_id=42", "ref!=main"}, "literally"},
    {.issuer = GITLAB, {"project_id=7", "ref_protected=true"}},
    {.issuer = GITLAB, {"sub=project_path:acme/*", "ref_protected=true"}},
    {.issuer = GITLAB, {"ref_protected=true"}, "projects"},
    {.issuer = OTHER, {"ref_protected=true", "sub=*"}, "every account"},
    {.issuer = OTHER, {MAIN, "sub=repo:*"}, "every account"},
    {.issuer = OTHER, {MAIN, "sub=job", "sub=*"}, "every account"},
    {.issuer = OTHER, {"project_id=7"}},
    {.issuer = OTHER, {"sub=system:serviceaccount:shop:migrate"}},
    {.issuer = "kubernetes", {"/kubernetes.io/namespace=shop"}},
    {.issuer = OTHER, {"sub=job", "environment=live"}},
    {.issuer = OTHER, {"groups=cn=a,ou=b"}},
    {.issuer = OTHER, {"/realm_access/roles=admin"}},
    {.issuer = KEYCLOAK, {"azp=deployer"}},
    {.issuer = KEYCLOAK, {"sub=4f1c"}, nullptr, true},
    {.issuer = KEYCLOAK, {"email=b@x"}, nullptr, true},
    {.issuer = KEYCLOAK, {"sub=4f1c", "preferred_username=bob"}, nullptr, true},
    {.issuer = KEYCLOAK, {"azp=console"}, "every account", true},
    {.issuer = ENTRA, {"oid=4f1c", "tid=7f1c"}, nullptr, true},
    {.issuer = ENTRA, {"preferred_username=b@x"}, "another account", true},
    {.issuer = GOOGLE, {"sub=1077"}, nullptr, true},
    {.issuer = GOOGLE, {"email=bob@*", "email_verified=true"}, "strangers"},
    {.issuer = GOOGLE, {"email_verified=true"}, "strangers"},
};

static void read_rule(const char *issuer, const char *const claims[3], struct oidc_rule *ret_rule)
{
    json_t *json = json_pack("{s:s, s:s, s:s, s:[s, s*, s*]}", "issuer", issuer, "jwks", issuer,
                             "audience", "a", "claims", claims[0], claims[1], claims[2]);

    ck_assert_ptr_null(oidc_rule_read(json, ret_rule));
    json_decref(json);
}

START_TEST(a_rule_has_its_risk)
{
    static struct oidc_rule rule;
    struct rule_risk risk = {"", ""};

    read_rule(cases[_i].issuer, cases[_i].claims, &rule);
    const bool has_risk = rule_admits_strangers(&rule, cases[_i].is_voter, &risk) ||
                          rule_has_slip(&rule, &risk) || rule_admits_any_branch(&rule, &risk);
    ck_assert_msg(has_risk == (cases[_i].risk != nullptr), "%s", risk.what);
    ck_assert(!has_risk || strstr(risk.what, cases[_i].risk) != nullptr);
}
END_TEST

START_TEST(a_gateway_serves_no_rule_that_admits_strangers)
{
    static struct caller_file file = {.previous_until_ms = UINT64_MAX};
    struct rule_risk risk;

    ck_assert(caller_file_screen(&file, &risk));
    read_rule(GITHUB, (const char *[3]){"repository_id=42"}, &file.oidc);
    read_rule(GITHUB, (const char *[3]){MAIN}, &file.previous_oidc);
    ck_assert(caller_file_screen(&file, &risk));
    ck_assert(file.previous_oidc.issuer[0] == 0 && file.previous_until_ms == 0);
    read_rule(GITHUB, (const char *[3]){MAIN}, &file.oidc);
    ck_assert(!caller_file_screen(&file, &risk));
}
END_TEST

START_TEST(a_voter_without_a_prefix_is_confined_but_no_viewer)
{
    static struct caller_file file = {.grants = {{{"", "acme/", RIGHT_TO_READ, "id"}}, 1}};
    struct rule_risk risk;

    ck_assert(caller_file_screen(&file, &risk) && caller_grants_cover(&file.grants, "acme/x"));
    file.is_voter = true;
    ck_assert(caller_file_screen(&file, &risk));
    ck_assert_str_eq(file.grants.list[0].prefix, "acme/.voter/");
}
END_TEST

UNIT_MAIN("rule_risks", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_rule_has_its_risk, 0, N_ELEMENTS(cases));
    tcase_add_test(tc, a_gateway_serves_no_rule_that_admits_strangers);
    tcase_add_test(tc, a_voter_without_a_prefix_is_confined_but_no_viewer);
})
