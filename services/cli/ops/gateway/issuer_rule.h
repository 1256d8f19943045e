/*
 * issuer_rule - makes a caller's rule for OIDC tokens.
 *
 * Discovery happens only here, in front of the operator. The gateway later contacts nothing but the
 * address that this has stored.
 */
#ifndef APM2_CLI_ISSUER_RULE_H
#define APM2_CLI_ISSUER_RULE_H

#include "common/platform/keys/oidc_rule.h"
#include "services/cli/ops/base/target.h"

/* What is not given is nullptr. */
struct issuer_request {
    const char *issuer, *audience, *subject_claim;
    const char *jwks;      /* the URL or file of its keys; without it, they are discovered */
    const char *issuer_ca; /* a file */
    struct word_list claims;
    bool is_needed; /* as it is for logins */
};

/* If nothing is given or needed, the rule is empty. */
[[nodiscard]] enum apm_err issuer_rule_read(const struct issuer_request *request,
                                            struct oidc_rule *ret_rule,
                                            struct command_error *ret_error);

#endif
