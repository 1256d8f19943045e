/*
 * move_command - the options and the report that `apm2 etcd import` and `apm2 etcd export` share.
 */
#ifndef APM2_CLI_MOVE_COMMAND_H
#define APM2_CLI_MOVE_COMMAND_H

#include "services/cli/line/option_values.h"
#include "services/cli/ops/etcd/move.h"

/* The result borrows `room`. */
struct move_request move_options(const struct invocation *invocation, struct option_values *room);

/* It prints the text, or returns the JSON for the command to complete. */
json_t *move_report(const struct invocation *invocation, const struct move *move);

/* Closes the move, prints the obstacles and the error, and returns the exit code. */
int move_finish(const struct invocation *invocation, struct move *move,
                struct command_error *error);

#endif
