/*
 * approved - submits a proposal that has all its approvals, and follows it to its outcome.
 *
 * An actor's key signs the bundle. A new consortium has no actor yet, so the validator on this host
 * signs for the acts of a joint root and for a void, unless the target names a key.
 */
#ifndef APM2_CLI_APPROVED_H
#define APM2_CLI_APPROVED_H

#include "services/cli/ops/governance/decision.h"

#define ACTS_NO_ACTOR_HINT                                                                         \
    "name a member's key with --key; before the first plan there is none, so use a validator's "   \
    "host"

[[nodiscard]] enum apm_err approved_submit(const struct target *target,
                                           const struct decide_terms *terms,
                                           const struct proposal *proposal,
                                           struct command_error *ret_error);

static inline bool approved_needs_no_actor(const struct proposal *proposal)
{
    return proposal->acts.n > 0 || proposal->event.type == EVENT_ProposalVoided;
}

/* A member may have revoked its own capability first, which serves the same purpose. */
bool acts_had_ended(enum event_type type, uint8_t code);

/* Fills in the error for a proposal whose RootActsApproved gets this outcome. */
enum apm_err acts_refuse(const struct proposal *proposal, uint8_t code,
                         struct command_error *ret_error);

#endif
