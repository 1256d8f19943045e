/* The recipes of docs/identities.md get no warning, and the mistakes that it names get theirs. */
#include "common/platform/json/json_field.h"
#include "services/cli/gateway/rule_risks.h"
#include "tests/support/unit.h"

#define GITHUB "https://token.actions.githubusercontent.com"
#define GITLAB "https://gitlab.com"
#define GOOGLE "https://accounts.google.com"
#define ENTRA "https://login.microsoftonline.com/7f1c/v2.0"
#define KEYCLOAK "https://id.example.net/realms/staff"
#define OTHER "https://id.example.net"
#define WRITER RULE_FOR_WRITER
#define READER RULE_FOR_READER
#define VOTER RULE_FOR_VOTER

static const struct {
    const char *issuer;
    enum rule_use use;
    const char *claims[3];
    const char *risks[3]; /* words of each */
} cases[] = {
    {GITHUB, WRITER, {"repository_id=42", "ref=refs/heads/main"}, {nullptr}},
    {GITHUB, READER, {"sub=repo:acme/*", "ref=refs/heads/main"}, {nullptr}},
    {GITHUB, READER, {"repository=acme/*", "ref=refs/heads/main"}, {nullptr}},
    {GITHUB, READER, {"enterprise=acme"}, {nullptr}},
    {GITHUB, WRITER, {"repository_id=42", "environment=live", "ref=refs/tags/*"}, {nullptr}},
    {GITHUB, WRITER, {"ref=refs/heads/main"}, {"repositories"}},
    {GITHUB, WRITER, {"actor=ann"}, {"repositories"}},
    {GITHUB, WRITER, {"job_workflow_ref=acme/ci/x.yml@refs/heads/main"}, {"repositories"}},
    {GITHUB, WRITER, {"sub=repo:acme*", "ref=refs/heads/main"}, {"repositories"}},
    {GITHUB, WRITER, {"repository_id=42", "repository_id=4*", "ref=x"}, {"repositories"}},
    {GITHUB, WRITER, {"repository_id=42", "environment=live"}, {"any branch"}},
    {GITLAB, WRITER, {"project_id=7", "ref_protected=true"}, {nullptr}},
    {GITLAB, WRITER, {"ref_protected=true"}, {"projects"}},
    {OTHER, WRITER, {"ref_protected=true", "sub=*"}, {"every account"}},
    {OTHER, READER, {"project_id=7"}, {nullptr}},
    {OTHER, READER, {"sub=system:serviceaccount:shop:migrate"}, {nullptr}},
    {"kubernetes", READER, {"sub=pod"}, {nullptr}},
    {OTHER, WRITER, {"sub=job", "environment=live"}, {nullptr}},
    {OTHER, READER, {"sub=4f1c"}, {"other applications"}},
    {OTHER, WRITER, {"groups=admins"}, {"other applications"}},
    {OTHER, WRITER, {"/realm_access/roles=admin"}, {"other applications"}},
    {KEYCLOAK, WRITER, {"sub=4f1c"}, {"other applications"}},
    {KEYCLOAK, WRITER, {"azp=deployer"}, {nullptr}},
    {KEYCLOAK, VOTER, {"sub=4f1c", "azp=console"}, {nullptr}},
    {KEYCLOAK, VOTER, {"sub=4f1c", "azp=*"}, {"other applications"}},
    {KEYCLOAK, VOTER, {"azp=console"}, {"every account"}},
    {KEYCLOAK, VOTER, {"email=b@x"}, {"other applications", "verified"}},
    {KEYCLOAK, VOTER, {"email=b@x", "azp=console", "email_verified=true"}, {nullptr}},
    {KEYCLOAK, VOTER, {"email=b@x", "azp=console", "email_verified=True"}, {nullptr}},
    {KEYCLOAK, VOTER, {"/email=b@x", "azp=console", "email_verified=*"}, {"verified"}},
    {KEYCLOAK, VOTER, {"email=b@x", "azp=console", "sub=4f1c"}, {nullptr}},
    {ENTRA, VOTER, {"oid=4f1c", "tid=7f1c"}, {nullptr}},
    {ENTRA, VOTER, {"email=b@x", "xms_edov=1"}, {nullptr}},
    {ENTRA, VOTER, {"email=b@x"}, {"verified"}},
    {ENTRA, VOTER, {"preferred_username=b@x"}, {"another account"}},
    {GOOGLE, VOTER, {"sub=1077", "azp=console"}, {nullptr}},
    {GOOGLE, READER, {"email_verified=true"}, {"strangers", "other applications"}},
};

START_TEST(a_rule_gets_its_warnings)
{
    static struct oidc_rule rule;
    const char *const *claims = cases[_i].claims;
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:[s, s*, s*]}", "issuer", cases[_i].issuer, "jwks",
                  cases[_i].issuer, "audience", "a", "claims", claims[0], claims[1], claims[2]);
    size_t n = 0;

    ck_assert_ptr_null(oidc_rule_read(json, &rule));
    json_t *risks = rule_risks_of(&rule, cases[_i].use);
    for (; cases[_i].risks[n] != nullptr; n++)
        ck_assert_ptr_nonnull(
            strstr(json_text(json_array_get(risks, n), "risk"), cases[_i].risks[n]));
    ck_assert_uint_eq(json_array_size(risks), n);
    json_decref(risks);
    json_decref(json);
}
END_TEST

START_TEST(a_caller_without_a_rule_gets_none)
{
    static const struct oidc_rule none;
    json_t *risks = rule_risks_of(&none, VOTER);

    ck_assert_uint_eq(json_array_size(risks), 0);
    json_decref(risks);
}
END_TEST

UNIT_MAIN("rule_risks", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_rule_gets_its_warnings, 0, N_ELEMENTS(cases));
    tcase_add_test(tc, a_caller_without_a_rule_gets_none);
})
