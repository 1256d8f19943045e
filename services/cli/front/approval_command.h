/*
 * approval_command - commands that read requests for approval, or vote on one.
 */
#ifndef APM2_CLI_APPROVAL_COMMAND_H
#define APM2_CLI_APPROVAL_COMMAND_H

#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/line/say.h"

/* Each returns the exit code. */
int approval_read_command(const struct invocation *invocation, struct apm2_approval_task task,
                          void (*print)(const json_t *json));
int approval_vote_command(const struct invocation *invocation, enum apm2_approval_verb verb);

#endif
