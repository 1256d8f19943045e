/*
 * survivors - what is left of a cluster that has lost its quorum, and how it goes on.
 */
#ifndef APM2_CLI_SURVIVORS_H
#define APM2_CLI_SURVIVORS_H

#include "services/cli/governance/recovery.h"

/* Asks every node that this host reaches. Those validators that work go on, from the highest block
 * that one of them has committed. REJECTED: a quorum works. */
WARN_UNUSED enum apm_err survivors_plan(const struct invocation *invocation, const char *reason,
                                        struct recovery_plan **ret_plan,
                                        struct command_error *ret_error);

/* For a change that cannot be decided any more: prepares the recovery that has to come first, in a
 * new file, signed with the keys of --approve-with. APM_OK if there is a quorum; UNHEALTHY says
 * what to do. */
WARN_UNUSED enum apm_err survivors_need_quorum(const struct invocation *invocation,
                                               struct command_error *ret_error);

/* Brings a plan with enough signatures to them, and waits until it is in force. REJECTED: a
 * quorum works, or one of them has committed more than the plan knows of. */
WARN_UNUSED enum apm_err survivors_recover(const struct invocation *invocation,
                                           const struct recovery_plan *plan,
                                           struct command_error *ret_error);

/* The same with a file, as `apm2 governance submit` has it. Returns the exit code. */
int survivors_submit_file(const struct invocation *invocation, const char *path);

#endif
