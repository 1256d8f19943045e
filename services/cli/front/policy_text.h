/*
 * policy_text - a policy and its pending changes, for people.
 */
#ifndef APM2_POLICY_TEXT_H
#define APM2_POLICY_TEXT_H

#include "services/cli/ops/approval/policy_voters.h"

/* As policy_json or APM2_APPROVAL_POLICIES gives it. */
void policy_print(const json_t *policy);
/* One element of its "pending". */
void policy_print_change(const json_t *policy, const json_t *change);

#endif
