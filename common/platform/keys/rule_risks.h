/*
 * rule_risks - whom a caller's rule for OIDC tokens admits that its operator hardly has in mind.
 *
 * No I/O. It judges the rule alone. Whether a token is another application's, and whether its
 * address is verified, is decided for each token in oidc_rule.c.
 */
#ifndef APM2_RULE_RISKS_H
#define APM2_RULE_RISKS_H

#include "common/platform/keys/oidc_rule.h"

struct rule_risk {
    char what[OIDC_TEXT_BYTES + 96]; /* continues a sentence that begins with the caller */
    char cure[160];
};

/* No gateway serves a caller with such a rule. False for a caller without a rule. */
bool rule_admits_strangers(const struct oidc_rule *rule, bool is_voter, struct rule_risk *ret_risk);
/* Does a claim seem to be mistyped, as in ref!=main? */
bool rule_has_slip(const struct oidc_rule *rule, struct rule_risk *ret_risk);
/* Such a rule is sound if the platform protects the environment, which no token shows. */
bool rule_admits_any_branch(const struct oidc_rule *rule, struct rule_risk *ret_risk);

/* Can its issuer be one that gives people's tokens to several applications? */
bool rule_may_be_for_people(const struct oidc_rule *rule);

#endif
