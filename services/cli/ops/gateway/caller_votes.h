/*
 * caller_votes - which votes a gateway can cast, because it holds its callers' keys.
 *
 * These checks never fail a command: what cannot be read within two seconds is left out.
 */
#ifndef APM2_CLI_CALLER_VOTES_H
#define APM2_CLI_CALLER_VOTES_H

#include "services/cli/ops/gateway/caller_folder.h"

#define CALLER_VOTES_ADVICE "move some of these approvers to another gateway, or to their own keys"

/* A sentence for each policy that the folder's callers can approve alone, as a new array. */
json_t *caller_votes_survey(const struct caller_folder *folder);
/* Tells them as warnings. */
void caller_votes_warn(const struct caller_folder *folder);
/* A new object that has `true` under the name of each caller that some policy lists. */
json_t *caller_votes_approvers(const struct caller_folder *folder);
/* For one policy with its "voters". Away from their gateway's host, callers are recognised by the
 * ids of their capabilities. */
void caller_votes_warn_of_policy(const struct target *target, const json_t *policy);

#endif
