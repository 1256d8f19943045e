#include "common/platform/keys/rule_risks.h"

#include <stdio.h>

#define NAMES(...) ((const char *const[]){__VA_ARGS__, nullptr})
#define GITHUB "https://token.actions.githubusercontent.com"

/* Anybody can get a token from these, with an audience of their choice. */
static const struct public_issuer {
    const char *url, *strangers, *advice;
    const char *const *owners; /* the claims that say whose token it is */
    bool is_for_jobs;
} public_issuers[] = {
    {GITHUB, "other people's repositories on GitHub", "repository_id or repository_owner_id",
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
    {"accounts.google.com", "strangers' accounts at Google", "sub or hd",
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

/* repo:acme/ and acme/ end an owner's name, whereas repo:acme also begins that of acme-fans. */
static bool names_owner(const char *value)
{
    const char *colon = strchr(value, ':');

    return is_exact(value) || strpbrk(colon != nullptr ? colon + 1 : value, "/:") != nullptr;
}

/* A repository chooses the parts of its subjects itself, so only these say whose it is. Newer
 * subjects have ids, as in repo:acme@12/shop@34, where the @ ends the owner's name too. */
static bool names_owner_at_github(const char *subject)
{
    const char *const *parts =
        NAMES("repo:", "repository:", "repository_id:", "repository_owner:", "repository_owner_id:",
              "workflow_ref:", "enterprise:", "enterprise_id:");

    for (; *parts != nullptr; parts++)
        for (const char *at = subject; (at = strstr(at, *parts)) != nullptr; at++)
            if ((at == subject || at[-1] == ':') &&
                (is_exact(at) || strpbrk(at + strlen(*parts), "/:@") != nullptr))
                return true;
    return false;
}

/* These beginnings are common to all subjects of their issuers. */
static bool excludes_somebody(const char *value)
{
    const char *const *common =
        NAMES("repo:", "project_path:", "organization:", "system:serviceaccount:", "spiffe://");

    for (; !is_exact(value) && *common != nullptr; common++)
        if (strncmp(*common, value, strlen(value) - 1) == 0)
            return false;
    return true;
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

bool rule_may_be_for_people(const struct oidc_rule *rule)
{
    return rule->issuer[0] != 0 && !is_for_jobs(rule);
}

/* ---- the risks ---- */

static bool found(struct rule_risk *ret_risk, const char *what, const char *cure)
{
    (void)snprintf(ret_risk->what, sizeof(ret_risk->what), "%s", what);
    (void)snprintf(ret_risk->cure, sizeof(ret_risk->cure), "%s", cure);
    return true;
}

static bool says_whose(const struct oidc_rule *rule, bool is_voter)
{
    const char *const *circumstances = NAMES(
        "iss", "aud", "typ", "ver", "acr", "amr", "scope", "scp", "email_verified", "xms_edov",
        "ref", "ref_type", "ref_path", "ref_protected", "head_ref", "base_ref", "environment",
        "environment_protected", "deployment_tier", "event_name", "pipeline_source", "workflow",
        "repository_visibility", "project_visibility", "runner_environment");
    /* A program can be known by its client, but everybody who signs in there has that client. */
    const char *const *crowds = NAMES("azp", "client_id", "appid", "cid", "tid", "hd");

    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const char *claim = rule->claims[i], *name = claim + (claim[0] == '/');
        char own[OIDC_TEXT_BYTES];
        (void)snprintf(own, sizeof(own), "%.*s", (int)strcspn(name, "="), name);
        if (!is_named_any(claim, circumstances) && (!is_voter || !is_named_any(claim, crowds)) &&
            demands(rule, NAMES(own), excludes_somebody))
            return true;
    }
    return false;
}

static bool names_public_owner(const struct oidc_rule *rule, const struct public_issuer *issuer)
{
    for (const char *const *claim = issuer->owners; *claim != nullptr; claim++) {
        const bool is_template = strcmp(issuer->url, GITHUB) == 0 && strcmp(*claim, "sub") == 0;
        if (demands(rule, NAMES(*claim), is_template ? names_owner_at_github : names_owner))
            return true;
    }
    return false;
}

/* No issuer says whether it has verified one of these. */
static bool rests_on_name(const struct oidc_rule *rule)
{
    return !is_for_jobs(rule) && !demands(rule, NAMES("sub", "oid", "email"), is_exact) &&
           mentions(rule, NAMES("preferred_username", "upn", "unique_name", "name", "nickname",
                                "mail", "emails"));
}

bool rule_admits_strangers(const struct oidc_rule *rule, bool is_voter, struct rule_risk *ret_risk)
{
    const struct public_issuer *issuer = public_issuer_of(rule);

    if (rule->issuer[0] == 0)
        return false;
    if (issuer != nullptr && !names_public_owner(rule, issuer)) {
        (void)snprintf(ret_risk->what, sizeof(ret_risk->what), "admits %s", issuer->strangers);
        (void)snprintf(ret_risk->cure, sizeof(ret_risk->cure), "require the claim %s",
                       issuer->advice);
        return true;
    }
    if (!says_whose(rule, is_voter))
        return found(ret_risk, "admits every account, project or repository of its issuer",
                     "require a claim that says whose token it is, such as sub or project_id");
    return rests_on_name(rule) &&
           found(ret_risk, "rests on a name or address that can pass to another account",
                 is_entra(rule) ? "require the claim oid" : "require the claim sub");
}

static bool names_ref(const char *subject)
{
    return strstr(subject, ":ref:") != nullptr;
}

bool rule_admits_any_branch(const struct oidc_rule *rule, struct rule_risk *ret_risk)
{
    return mentions(rule, NAMES("environment")) && is_for_jobs(rule) &&
           !mentions(rule, NAMES("ref", "ref_path", "ref_protected", "environment_protected")) &&
           !demands(rule, NAMES("sub"), names_ref) &&
           found(ret_risk, "admits a job on any branch, unless its environment is protected",
                 "require the claim ref too, or ref=* for any branch");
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

bool rule_has_slip(const struct oidc_rule *rule, struct rule_risk *ret_risk)
{
    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const char *cure = cure_of_slip(rule->claims[i]);
        if (cure == nullptr)
            continue;
        (void)snprintf(ret_risk->what, sizeof(ret_risk->what),
                       "requires `%.511s` literally, which a token will hardly match",
                       rule->claims[i]);
        (void)snprintf(ret_risk->cure, sizeof(ret_risk->cure), "%s", cure);
        return true;
    }
    return false;
}
