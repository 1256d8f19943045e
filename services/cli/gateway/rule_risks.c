#include "services/cli/gateway/rule_risks.h"

#define NAMES(...) ((const char *const[]){__VA_ARGS__, nullptr})

/* Anybody can get a token from these, with an audience of their choice. */
static const struct public_issuer {
    const char *url, *strangers, *advice;
    const char *const *owners; /* the claims that say whose token it is */
    bool is_for_jobs;
} public_issuers[] = {
    {"https://token.actions.githubusercontent.com", "other people's repositories on GitHub",
     "repository_id or repository_owner_id",
     NAMES("sub", "repository_id", "repository", "repository_owner_id", "repository_owner",
           "workflow_ref", "enterprise_id", "enterprise"),
     true},
    {"https://gitlab.com", "other people's projects on GitLab", "project_id or namespace_id",
     NAMES("sub", "project_id", "project_path", "namespace_id", "namespace_path", "job_project_id",
           "job_namespace_id", "email"),
     true},
    {"https://agent.buildkite.com", "other organisations' pipelines on Buildkite",
     "organization_slug", NAMES("sub", "organization_id", "organization_slug", "pipeline_id"),
     true},
    {"https://app.terraform.io", "other organisations' workspaces on HCP Terraform",
     "terraform_organization_id",
     NAMES("sub", "terraform_organization_id", "terraform_organization_name",
           "terraform_project_id", "terraform_workspace_id", "terraform_full_workspace"),
     true},
    {"https://accounts.google.com", "strangers' accounts at Google", "sub or hd",
     NAMES("sub", "hd", "email"), false},
    {"https://login.microsoftonline.com/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0",
     "strangers' personal accounts at Microsoft", "oid", NAMES("sub", "oid", "email"), false},
};

/* ---- what a rule requires ---- */

static bool is_named_any(const char *claim, const char *const *names)
{
    while (*names != nullptr && !oidc_claim_is_named(claim, *names))
        names++;
    return *names != nullptr;
}

static bool mentions(const struct oidc_rule *rule, const char *const *names)
{
    for (uint32_t i = 0; i < rule->n_claims; i++)
        if (is_named_any(rule->claims[i], names))
            return true;
    return false;
}

static const char *value_of(const char *claim)
{
    return strchr(claim, '=') + 1;
}

static bool is_exact(const char *value)
{
    return strchr(value, '*') == nullptr;
}

static bool is_true(const char *value)
{
    return strcmp(value, "true") == 0 || strcmp(value, "True") == 0 || strcmp(value, "1") == 0;
}

/* repo:acme/ and acme/ end an owner's name, whereas repo:acme also begins that of acme-fans. */
static bool names_owner(const char *value)
{
    const char *colon = strchr(value, ':');

    return is_exact(value) || strpbrk(colon != nullptr ? colon + 1 : value, "/:") != nullptr;
}

/* Whether the rule has one of these claims, and all of that claim's values pass the test. */
static bool demands(const struct oidc_rule *rule, const char *const *names,
                    bool (*test)(const char *value))
{
    for (; *names != nullptr; names++) {
        bool do_all_pass = mentions(rule, NAMES(*names));
        for (uint32_t i = 0; i < rule->n_claims; i++)
            if (oidc_claim_is_named(rule->claims[i], *names) && !test(value_of(rule->claims[i])))
                do_all_pass = false;
        if (do_all_pass)
            return true;
    }
    return false;
}

static bool begins(const char *text, const char *const *beginnings)
{
    while (*beginnings != nullptr && strncmp(text, *beginnings, strlen(*beginnings)) != 0)
        beginnings++;
    return *beginnings != nullptr;
}

static bool has_beginning(const struct oidc_rule *rule, const char *const *beginnings)
{
    for (uint32_t i = 0; i < rule->n_claims; i++)
        if (begins(rule->claims[i], beginnings))
            return true;
    return false;
}

/* ---- the issuer ---- */

/* nullptr: it is not known to be public. */
static const struct public_issuer *public_issuer_of(const struct oidc_rule *rule)
{
    for (size_t i = 0; i < N_ELEMENTS(public_issuers); i++)
        if (strcmp(rule->issuer, public_issuers[i].url) == 0)
            return &public_issuers[i];
    return nullptr;
}

static bool is_entra(const struct oidc_rule *rule)
{
    return begins(rule->issuer,
                  NAMES("https://login.microsoftonline.", "https://sts.windows.net/"));
}

/* A job chooses its token's audience itself, so there are no applications to tell apart. */
static bool is_for_jobs(const struct oidc_rule *rule)
{
    const struct public_issuer *issuer = public_issuer_of(rule);

    return (issuer != nullptr && issuer->is_for_jobs) ||
           strcmp(rule->keys.location, OIDC_KUBERNETES) == 0 ||
           has_beginning(rule, NAMES("sub=system:serviceaccount:", "sub=spiffe://",
                                     "sub=repo:", "sub=project_path:", "/kubernetes.io/",
                                     "repository", "project_", "namespace_"));
}

static bool is_for_people(const struct oidc_rule *rule, enum rule_use use)
{
    return use != RULE_FOR_WRITER || strstr(rule->issuer, "/realms/") != nullptr ||
           has_beginning(rule, NAMES("/realm_access/", "/resource_access/")) ||
           mentions(rule, NAMES("email", "preferred_username", "upn", "groups", "roles"));
}

/* ---- the risks; each returns nullptr if the rule does not run it ---- */

/* It takes both references. */
static json_t *risk_of(json_t *risk, json_t *cure)
{
    return json_pack("{s:o, s:o}", "risk", risk, "cure", cure);
}

static bool says_whose(const struct oidc_rule *rule, enum rule_use use)
{
    const char *const *circumstances = NAMES(
        "iss", "aud", "typ", "ver", "acr", "amr", "scope", "email_verified", "xms_edov", "ref",
        "ref_type", "ref_path", "ref_protected", "environment", "environment_protected",
        "event_name", "pipeline_source", "workflow", "repository_visibility", "runner_environment");
    /* A program can be known by its client, but everybody who signs in there has that client. */
    const char *const *crowds = NAMES("azp", "client_id", "appid", "cid", "tid", "hd");

    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const char *claim = rule->claims[i];
        if (!is_named_any(claim, circumstances) && strcmp(value_of(claim), "*") != 0 &&
            (use != RULE_FOR_VOTER || !is_named_any(claim, crowds)))
            return true;
    }
    return false;
}

static json_t *find_strangers(const struct oidc_rule *rule, enum rule_use use)
{
    const struct public_issuer *issuer = public_issuer_of(rule);

    if (issuer != nullptr && !demands(rule, issuer->owners, names_owner))
        return risk_of(json_sprintf("admits %s", issuer->strangers),
                       json_sprintf("require the claim %s", issuer->advice));
    if (!says_whose(rule, use))
        return risk_of(
            json_string("admits every account, project or repository of its issuer"),
            json_string("require a claim that says whose token it is, such as sub or project_id"));
    return nullptr;
}

static json_t *find_other_branches(const struct oidc_rule *rule)
{
    if (!mentions(rule, NAMES("environment")) || !is_for_jobs(rule) ||
        mentions(rule, NAMES("ref", "ref_path", "ref_protected", "environment_protected")))
        return nullptr;
    return risk_of(json_string("admits a job on any branch, unless its environment is protected"),
                   json_string("require the claim ref too"));
}

/* Entra's ID tokens have no azp, and never a second audience. */
static json_t *find_other_applications(const struct oidc_rule *rule, enum rule_use use)
{
    if (is_for_jobs(rule) || !is_for_people(rule, use) || is_entra(rule) ||
        demands(rule, NAMES("azp", "client_id", "appid", "cid"), is_exact))
        return nullptr;
    return risk_of(
        json_string("admits tokens of other applications, if the issuer adds its audience to them"),
        json_sprintf("require --claim azp=CLIENT, where the client is usually %s", rule->audience));
}

static json_t *find_loose_address(const struct oidc_rule *rule)
{
    const char *id = is_entra(rule) ? "oid" : "sub";

    if (demands(rule, NAMES("sub", "oid"), is_exact))
        return nullptr;
    if (mentions(rule, NAMES("email")) &&
        !demands(rule, NAMES("email_verified", "xms_edov"), is_true))
        return risk_of(
            json_string("rests on an email address that the issuer may not have verified"),
            json_sprintf("require the claim %s instead, or also --claim %s=true", id,
                         is_entra(rule) ? "xms_edov" : "email_verified"));
    if (mentions(rule, NAMES("preferred_username", "upn", "unique_name", "name", "nickname")))
        return risk_of(json_string("rests on a name or address that can pass to another account"),
                       json_sprintf("require the claim %s instead", id));
    return nullptr;
}

/* nullptr: it looks as intended. A value such as cn=ann,ou=staff has an = before its first comma.
 */
static const char *cure_of_slip(const char *claim)
{
    const char *value = value_of(claim), *comma = strchr(value, ',');
    const char before = value[-2], last = value[strlen(value) - 1];

    if (strchr("!~<>", before) != nullptr || value[0] == '=' || value[0] == '~')
        return "list the values to accept, each as --claim NAME=VALUE, because there is no other "
               "comparison";
    if (claim[0] == ' ' || before == ' ' || value[0] == ' ' || last == ' ')
        return "write it as NAME=VALUE without blanks";
    if (comma != nullptr && strchr(value, '=') != nullptr && strchr(value, '=') > comma)
        return "give each claim its own --claim";
    if (value[0] == '"' || value[0] == '\'')
        return "write its value without quotation marks";
    return nullptr;
}

static json_t *find_slip(const char *claim)
{
    const char *cure = cure_of_slip(claim);

    return cure == nullptr
               ? nullptr
               : risk_of(json_sprintf("requires `%s` literally, which a token will hardly match",
                                      claim),
                         json_string(cure));
}

json_t *rule_risks_of(const struct oidc_rule *rule, enum rule_use use)
{
    json_t *risks = json_array();

    if (rule->issuer[0] == 0)
        return risks;
    json_t *found[] = {find_strangers(rule, use), find_other_branches(rule),
                       find_other_applications(rule, use), find_loose_address(rule)};
    for (size_t i = 0; i < N_ELEMENTS(found); i++)
        (void)json_array_append_new(risks, found[i]); /* which skips nullptr */
    for (uint32_t i = 0; i < rule->n_claims; i++)
        (void)json_array_append_new(risks, find_slip(rule->claims[i]));
    return risks;
}
