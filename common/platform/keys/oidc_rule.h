/*
 * oidc_rule - which OIDC tokens stand for a gateway's caller, and where their issuer's keys are.
 *
 * No I/O. A rule only judges claims. The gateway checks the signature and the times.
 */
#ifndef APM2_OIDC_RULE_H
#define APM2_OIDC_RULE_H

#include <jansson.h>

#include "common/pure/base/ids.h"

#define OIDC_TEXT_BYTES 512u /* with the final 0, as below */
#define OIDC_AUTHORITY_BYTES 16384u
#define OIDC_CLAIMS_MAX 32u
#define OIDC_SUBJECT_BYTES_MAX 1024u

/* As a location: the Kubernetes in which the program runs. */
#define OIDC_KUBERNETES "kubernetes"

struct key_source {
    char location[OIDC_TEXT_BYTES];       /* a URL, an absolute path, or OIDC_KUBERNETES */
    char authority[OIDC_AUTHORITY_BYTES]; /* PEM; empty: the system's */
};

struct oidc_rule {
    char issuer[OIDC_TEXT_BYTES]; /* empty: there is no rule */
    char audience[OIDC_TEXT_BYTES];
    /* Each is NAME=VALUE. Those with one name are alternatives. A name that begins with a slash is
     * a path through nested objects, and a value that ends with a star is a prefix. */
    char claims[OIDC_CLAIMS_MAX][OIDC_TEXT_BYTES];
    uint32_t n_claims;
    char subject_claim[OIDC_TEXT_BYTES]; /* a name or a path, as above; empty: "sub" */
    struct key_source keys;
};

/* From {"issuer", "audience", "claims", "subject_claim", "jwks", "authority"}. Returns what is
 * wrong, or nullptr. */
const char *oidc_rule_read(const json_t *json, struct oidc_rule *ret_rule);
json_t *oidc_rule_json(const struct oidc_rule *rule);
/* Of the issuer, the audience and the claims. */
struct hash oidc_rule_hash(const struct oidc_rule *rule);

/* Whether one of a rule's `claims` is about the top-level claim of this name. */
bool oidc_claim_is_named(const char *claim, const char *name);
bool oidc_rule_has_audience(const struct oidc_rule *rule, const json_t *claims);
/* Otherwise a person's token counts only if it was issued to the application of the audience. */
bool oidc_rule_names_application(const struct oidc_rule *rule);
bool oidc_rule_needs_verified_address(const struct oidc_rule *rule);
/* The name of the first claim that the token lacks, or has with another value. Empty: none. The
 * rule implies some that it does not list: see the two functions above. */
struct span oidc_rule_find_unmet(const struct oidc_rule *rule, const json_t *claims);
/* The name under which people and the log see the token's holder. nullptr: the claim is no text of
 * 1 to OIDC_SUBJECT_BYTES_MAX bytes, and then it also counts as unmet. */
const char *oidc_rule_subject(const struct oidc_rule *rule, const json_t *claims);

/* Of the names of the rule's claims: for how many the token has one of the values, and the rest. */
void oidc_rule_count(const struct oidc_rule *rule, const json_t *claims, uint32_t *ret_n_met,
                     uint32_t *ret_n_unmet);
/* The token's claim of a name that oidc_rule_find_unmet has given. nullptr: it has none. */
const json_t *oidc_claim_find(const json_t *claims, struct span name);

#endif
