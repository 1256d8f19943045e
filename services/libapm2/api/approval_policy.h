/*
 * approval_policy - a registered type, seen as a policy: which of its steps ask, vote, use and
 * withdraw.
 *
 * No I/O.
 */
#ifndef APM2_LIBAPM2_APPROVAL_POLICY_H
#define APM2_LIBAPM2_APPROVAL_POLICY_H

#include "common/pure/schema/approval_name.h"
#include "common/pure/schema/definition.h"

/* Numbers of steps and states; a step that the type lacks is DEFINITION_UNKNOWN. */
struct approval_policy {
    uint32_t request, vote, use, withdraw;
    uint32_t pending, approved;
};

/* False: no step creates an object on which approvers then vote. */
bool approval_policy_of(const struct definition *definition, struct approval_policy *ret_policy);

#endif
