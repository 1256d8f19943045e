/*
 * policy_warning - what the revocation of a capability will do to the policies of its namespace.
 */
#ifndef APM2_POLICY_WARNING_H
#define APM2_POLICY_WARNING_H

#include "services/cli/line/say.h"

/* Says whose votes end, and warns if fewer than k approvers remain. It fails only if somebody at a
 * terminal then declines: nothing else may keep a capability from being revoked. */
WARN_UNUSED enum apm_err policy_warn_of_revocation(const struct invocation *invocation,
                                                   const char *id, struct command_error *ret_error);

#endif
