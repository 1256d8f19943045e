#include "common/platform/keys/oidc_rule.h"

#include <stdio.h>
#include <strings.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"

static struct span name_of(const char *claim)
{
    return span_of(claim, strcspn(claim, "="));
}

static bool is_prefix(const char *text)
{
    return text[0] != 0 && text[strlen(text) - 1] == '*';
}

/* ---- the stored form ---- */

/* Anybody can get a token with any audience from a public issuer, so those two bind nothing. */
static bool binds_exactly(const struct oidc_rule *rule, struct span name)
{
    for (uint32_t i = 0; i < rule->n_claims; i++)
        if (span_eq(name_of(rule->claims[i]), name) && is_prefix(rule->claims[i]))
            return false;
    return !span_eq(name, log_text("iss")) && !span_eq(name, log_text("aud"));
}

static const char *read_claims(const json_t *list, struct oidc_rule *rule)
{
    if (json_array_size(list) > OIDC_CLAIMS_MAX)
        return "there are more than 32 claims";
    for (; rule->n_claims < json_array_size(list); rule->n_claims++) {
        const char *claim = json_string_value(json_array_get(list, rule->n_claims));
        if (claim == nullptr || name_of(claim).size == 0 ||
            name_of(claim).size + 1 >= strlen(claim) ||
            !span_to_text(log_text(claim), rule->claims[rule->n_claims], OIDC_TEXT_BYTES))
            return "a claim has the form NAME=VALUE, and at most 511 bytes of UTF-8";
        if (strcspn(claim, "*") + 1 < strlen(claim))
            return "a star can stand only at the end of a claim's value";
    }
    for (uint32_t i = 0; i < rule->n_claims; i++)
        if (binds_exactly(rule, name_of(rule->claims[i])))
            return nullptr;
    return "one claim without a star, such as sub or repository_id, has to say whose tokens count";
}

const char *oidc_rule_read(const json_t *json, struct oidc_rule *ret_rule)
{
    struct key_source *keys = &ret_rule->keys;

    memset(ret_rule, 0, sizeof(*ret_rule));
    if (!json_field_text(json, "issuer", ret_rule->issuer, sizeof(ret_rule->issuer)))
        return "the issuer has 1 to 511 bytes";
    if (!json_field_text(json, "audience", ret_rule->audience, sizeof(ret_rule->audience)))
        return "the audience has 1 to 511 bytes";
    if (!json_field_text(json, "jwks", keys->location, sizeof(keys->location)))
        return "the address of the issuer's keys has 1 to 511 bytes";
    if (json_object_get(json, "authority") != nullptr &&
        !json_field_text(json, "authority", keys->authority, sizeof(keys->authority)))
        return "the issuer's authority has less than 16 KiB";
    if (json_object_get(json, "subject_claim") != nullptr &&
        (!json_field_text(json, "subject_claim", ret_rule->subject_claim, OIDC_TEXT_BYTES) ||
         strpbrk(ret_rule->subject_claim, "=*") != nullptr))
        return "the subject's claim is a name without a value, such as preferred_username, and "
               "has 1 to 511 bytes of UTF-8";
    return read_claims(json_object_get(json, "claims"), ret_rule);
}

json_t *oidc_rule_json(const struct oidc_rule *rule)
{
    json_t *claims = json_array();

    for (uint32_t i = 0; i < rule->n_claims; i++)
        (void)json_array_append_new(claims, json_string(rule->claims[i]));
    return json_pack("{s:s, s:s, s:o, s:s*, s:s, s:s*}", "issuer", rule->issuer, "audience",
                     rule->audience, "claims", claims, "subject_claim",
                     rule->subject_claim[0] != 0 ? rule->subject_claim : nullptr, "jwks",
                     rule->keys.location, "authority",
                     rule->keys.authority[0] != 0 ? rule->keys.authority : nullptr);
}

struct hash oidc_rule_hash(const struct oidc_rule *rule)
{
    const struct span parts[] = {span_of(rule->issuer, sizeof(rule->issuer)),
                                 span_of(rule->audience, sizeof(rule->audience)),
                                 span_of(rule->claims, sizeof(rule->claims))};

    return hash_tagged("apm2/gateway-oidc/1", parts, N_ELEMENTS(parts));
}

/* ---- judging ---- */

/* In a step of a path, ~1 stands for a slash and ~0 for a tilde (RFC 6901). */
static const json_t *take_step(const json_t *object, const char *step, size_t size)
{
    char name[OIDC_TEXT_BYTES];
    size_t n = 0;

    for (size_t i = 0; i < size; i++) {
        if (step[i] == '~' && (step[i + 1] == '0' || step[i + 1] == '1'))
            name[n++] = step[++i] == '0' ? '~' : '/';
        else
            name[n++] = step[i];
    }
    return json_object_getn(object, name, n);
}

static const json_t *find_claim(const json_t *claims, const char *claim)
{
    if (claim[0] != '/')
        return json_object_getn(claims, claim, name_of(claim).size);
    for (; claim[0] == '/'; claim += 1 + strcspn(claim + 1, "/="))
        claims = take_step(claims, claim + 1, strcspn(claim + 1, "/="));
    return claims;
}

bool oidc_claim_is_named(const char *claim, const char *name)
{
    return span_eq(name_of(claim + (claim[0] == '/')), log_text(name));
}

enum comparison { ALLOWS_STAR = 1, IGNORES_CASE = 2 };

/* Issuers differ in whether they write numbers and flags as strings. */
static bool is_value(const json_t *value, const char *wanted, unsigned how)
{
    const char *text = json_string_value(value);
    const size_t size =
        (how & ALLOWS_STAR) != 0 && is_prefix(wanted) ? strlen(wanted) - 1 : strlen(wanted) + 1;
    char number[24];

    if (json_is_boolean(value))
        text = json_is_true(value) ? "true" : "false";
    if (json_is_integer(value)) {
        (void)snprintf(number, sizeof(number), "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        text = number;
    }
    return text != nullptr &&
           ((how & IGNORES_CASE) != 0 ? strncasecmp : strncmp)(text, wanted, size) == 0;
}

static bool has_value(const json_t *value, const char *wanted, unsigned how)
{
    for (size_t i = 0; i < json_array_size(value); i++)
        if (is_value(json_array_get(value, i), wanted, how))
            return true;
    return is_value(value, wanted, how);
}

bool oidc_rule_has_audience(const struct oidc_rule *rule, const json_t *claims)
{
    return has_value(json_object_get(claims, "aud"), rule->audience, 0);
}

static bool meets(const struct oidc_rule *rule, struct span name, const json_t *claims)
{
    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const char *claim = rule->claims[i];
        const unsigned how = ALLOWS_STAR | (oidc_claim_is_named(claim, "email") ? IGNORES_CASE : 0);
        if (span_eq(name_of(claim), name) &&
            has_value(find_claim(claims, claim), claim + name.size + 1, how))
            return true;
    }
    return false;
}

/* The rule then rests on no address. */
static bool names_account(const struct oidc_rule *rule)
{
    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const char *claim = rule->claims[i];
        if ((oidc_claim_is_named(claim, "sub") || oidc_claim_is_named(claim, "oid")) &&
            binds_exactly(rule, name_of(claim)))
            return true;
    }
    return false;
}

bool oidc_rule_needs_verified_address(const struct oidc_rule *rule)
{
    bool has_address = oidc_claim_is_named(rule->subject_claim, "email");

    for (uint32_t i = 0; i < rule->n_claims; i++)
        has_address |= oidc_claim_is_named(rule->claims[i], "email");
    return has_address && !names_account(rule);
}

/* The claim by which the issuer fails to vouch for the address, or nullptr. Entra has its own. */
static const char *find_doubt(const struct oidc_rule *rule, const json_t *claims)
{
    static const char *const names[] = {"email_verified", "xms_edov"};
    bool is_verified = false;

    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        const json_t *flag = json_object_get(claims, names[i]);
        if (flag != nullptr && !is_value(flag, "true", IGNORES_CASE) && !is_value(flag, "1", 0))
            return names[i];
        is_verified |= flag != nullptr;
    }
    return is_verified || names_account(rule) ? nullptr : names[0];
}

/* The claims by which issuers name the application that has got a token. */
static const char *const application_claims[] = {"azp", "client_id", "appid", "cid"};

static bool is_about_application(const char *claim)
{
    for (size_t i = 0; i < N_ELEMENTS(application_claims); i++)
        if (oidc_claim_is_named(claim, application_claims[i]))
            return true;
    return false;
}

/* A lone star names none. With `claims`, only the token's own application counts. */
static bool names_application(const struct oidc_rule *rule, const json_t *claims)
{
    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const char *claim = rule->claims[i], *wanted = claim + name_of(claim).size + 1;
        if (is_about_application(claim) && strcmp(wanted, "*") != 0 &&
            (claims == nullptr || has_value(find_claim(claims, claim), wanted, ALLOWS_STAR)))
            return true;
    }
    return false;
}

bool oidc_rule_names_application(const struct oidc_rule *rule)
{
    return names_application(rule, nullptr);
}

static bool is_joined(const char *text, const char *first, const char *second)
{
    return strncmp(text, first, strlen(first)) == 0 && strcmp(text + strlen(first), second) == 0;
}

/* Such a token stands for the application itself, and for nobody who has signed in to it. The forms
 * are those of RFC 9068 and Okta, Auth0, Keycloak, Google, and Entra. */
static bool is_of_application_itself(const json_t *claims, const char *application)
{
    const char *subject = json_text(claims, "sub"), *address = json_text(claims, "email");

    return strcmp(subject, application) == 0 || is_joined(subject, application, "@clients") ||
           is_joined(json_text(claims, "preferred_username"), "service-account-", application) ||
           (strcmp(address, application) == 0 &&
            strstr(address, ".gserviceaccount.com") != nullptr) ||
           (json_object_get(claims, "tid") != nullptr &&
            json_object_get(claims, "scp") == nullptr &&
            strcmp(subject, json_text(claims, "oid")) == 0);
}

/* An issuer may list our audience in the tokens that it gives to another application, which could
 * then act as everybody who signs in there. Returns the claim that names it, or nullptr. */
static const char *find_other_application(const struct oidc_rule *rule, const json_t *claims)
{
    for (size_t i = 0; i < N_ELEMENTS(application_claims); i++) {
        if (json_object_get(claims, application_claims[i]) == nullptr)
            continue;
        const char *name = json_text(claims, application_claims[i]);
        const bool is_ours = strcmp(name, rule->audience) == 0 ||
                             is_joined(rule->audience, "api://", name) ||
                             names_application(rule, claims) ||
                             (name[0] != 0 && is_of_application_itself(claims, name));
        return is_ours ? nullptr : application_claims[i];
    }
    return nullptr;
}

const char *oidc_rule_subject(const struct oidc_rule *rule, const json_t *claims)
{
    if (rule->subject_claim[0] == 0)
        return json_text(claims, "sub");
    const json_t *value = find_claim(claims, rule->subject_claim);
    const char *text = json_string_value(value);
    const size_t size = json_string_length(value);

    return size > 0 && size <= OIDC_SUBJECT_BYTES_MAX && strlen(text) == size ? text : nullptr;
}

/* Nobody may appear under an address that is not theirs. */
static struct span find_unmet_subject(const struct oidc_rule *rule, const json_t *claims)
{
    if (oidc_rule_subject(rule, claims) == nullptr)
        return log_text(rule->subject_claim);
    if (oidc_claim_is_named(rule->subject_claim, "email") && find_doubt(rule, claims) != nullptr)
        return log_text(find_doubt(rule, claims));
    return log_text("");
}

struct span oidc_rule_find_unmet(const struct oidc_rule *rule, const json_t *claims)
{
    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const struct span name = name_of(rule->claims[i]);
        if (!meets(rule, name, claims))
            return name;
        if (oidc_claim_is_named(rule->claims[i], "email") && find_doubt(rule, claims) != nullptr)
            return log_text(find_doubt(rule, claims));
    }
    const char *application = find_other_application(rule, claims);
    return application != nullptr ? log_text(application) : find_unmet_subject(rule, claims);
}

/* ---- explaining ---- */

void oidc_rule_count(const struct oidc_rule *rule, const json_t *claims, uint32_t *ret_n_met,
                     uint32_t *ret_n_unmet)
{
    *ret_n_met = *ret_n_unmet = 0;
    for (uint32_t i = 0; i < rule->n_claims; i++) {
        const struct span name = name_of(rule->claims[i]);
        uint32_t first = 0;
        while (!span_eq(name_of(rule->claims[first]), name))
            first++;
        if (first == i)
            ++*(meets(rule, name, claims) ? ret_n_met : ret_n_unmet);
    }
}

const json_t *oidc_claim_find(const json_t *claims, struct span name)
{
    char text[OIDC_TEXT_BYTES];

    return span_to_text(name, text, sizeof(text)) ? find_claim(claims, text) : nullptr;
}
