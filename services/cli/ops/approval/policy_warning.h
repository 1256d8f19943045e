/*
 * policy_warning - what the revocation or amendment of a capability, or the rotation of a key, will
 * do to policies.
 */
#ifndef APM2_POLICY_WARNING_H
#define APM2_POLICY_WARNING_H

#include "services/cli/ops/submit/submit_event.h"
#include "services/cli/ops/base/target.h"

/* Says whose votes end, and warns if fewer than k approvers remain. It fails only if somebody at a
 * terminal then declines: nothing else may keep a capability from being revoked. If a vote will
 * outlast the revocation against its purpose, `ret_still_votes` is the error to report afterwards.
 */
[[nodiscard]] enum apm_err policy_warn_of_revocation(const struct target *target, const char *id,
                                                     struct command_error *ret_still_votes,
                                                     struct command_error *ret_error);

/* Gives the same warnings for an amendment, without asking. `voting` has the capabilities for
 * voting that it narrows, by id: each with the prefix below which it can still vote, or with null.
 */
void policy_warn_of_amendment(const struct target *target, const char *id, const json_t *voting);

/* The same for a rotation that another key imposes on `key`, which is given in hex. It looks at all
 * namespaces that the signer may read. */
[[nodiscard]] enum apm_err policy_warn_of_rotation(const struct submitter *submitter,
                                                   const char *key,
                                                   struct command_error *ret_error);

#endif
