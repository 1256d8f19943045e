/*
 * caller_scope - the prefixes and rights that a new caller gets, and what to say about them.
 */
#ifndef APM2_CLI_CALLER_SCOPE_H
#define APM2_CLI_CALLER_SCOPE_H

#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/grant_plan.h"
#include "services/cli/line/say.h"

/* With several prefixes or default rights, leaves out what the signer cannot give
 * (grant_plan_narrow). If the cluster does not answer, the plan stays, and the grant reports that.
 */
void caller_scope_fit(const struct invocation *invocation, const struct caller_file *file,
                      struct grant_plan *plan);

/* After the grants: updates the file, and notes where they differ from what was typed. */
void caller_scope_review(const struct caller_folder *folder, struct caller_file *file,
                         const struct grant_plan *plan);

#endif
