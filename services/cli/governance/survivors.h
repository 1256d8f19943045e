/*
 * survivors - what is left of a cluster after a disaster, and how it goes on.
 */
#ifndef APM2_CLI_SURVIVORS_H
#define APM2_CLI_SURVIVORS_H

#include "services/cli/governance/recovery.h"
#include "services/cli/line/say.h"

/* The validators of roll_call go on, from the highest block that a node of this host has committed.
 * REJECTED: the plan would throw out validators that work, or lose blocks that one still has. */
[[nodiscard]] enum apm_err survivors_plan(const struct invocation *invocation,
                                          struct recovery_plan **ret_plan,
                                          struct command_error *ret_error);

/* Pauses the nodes of this host for a while, and moves the plan to the block at which they stop.
 * For a plan that is signed and submitted at once, while the cluster may still be committing. */
[[nodiscard]] enum apm_err survivors_hold(const struct target *target, struct recovery_plan *plan,
                                          struct command_error *ret_error);

/* For a change that cannot be decided any more: prepares the recovery that has to come first, in a
 * new file without signatures. APM_OK if there is a quorum; UNHEALTHY says
 * what to do. */
[[nodiscard]] enum apm_err survivors_need_quorum(const struct invocation *invocation,
                                                 struct command_error *ret_error);

/* ---- survivors_submit.c ---- */

/* Brings a plan with enough signatures to them, and waits until they have committed a block.
 * REJECTED: as for survivors_plan, or it has expired, or another recovery came first. */
[[nodiscard]] enum apm_err survivors_recover(const struct invocation *invocation,
                                             const struct recovery_plan *plan,
                                             struct command_error *ret_error);

/* The same with a file, as `apm2 governance submit` has it. Returns the exit code. */
int survivors_submit_file(const struct invocation *invocation, const char *path);

#endif
