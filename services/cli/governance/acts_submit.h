/*
 * acts_submit - brings the approved acts of a joint root to the cluster, and reports each outcome.
 *
 * An actor's key signs the bundle on a client, or if --key is given. Otherwise the validator on
 * this host does, because a new consortium has no actor yet.
 */
#ifndef APM2_CLI_ACTS_SUBMIT_H
#define APM2_CLI_ACTS_SUBMIT_H

#include "common/platform/governance/proposal.h"
#include "services/cli/line/say.h"

#define ACTS_NO_ACTOR_HINT                                                                         \
    "name a member's key with --key; before the first plan there is none, so use a validator's "   \
    "host"

/* Returns the exit code. */
int acts_submit(const struct invocation *invocation, const struct proposal *proposal);

/* Does acts_submit bring this proposal to the cluster? A void goes the same way as acts. */
static inline bool acts_submit_takes(const struct proposal *proposal)
{
    return proposal->acts.n > 0 || proposal->event.type == EVENT_ProposalVoided;
}

/* Fills in the error for a proposal whose RootActsApproved gets this outcome. */
enum apm_err acts_refuse(const struct proposal *proposal, uint8_t code,
                         struct command_error *ret_error);

#endif
