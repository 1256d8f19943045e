/*
 * watch_command - prints a watch's items, one a line, until it ends or fails.
 *
 * What `ledger tail` and the commands `watch` and `history` of leases and objects share. Lines are
 * written whole, so a reader of the output finds a complete cursor however the command ends.
 */
#ifndef APM2_CLI_WATCH_COMMAND_H
#define APM2_CLI_WATCH_COMMAND_H

#include "services/cli/line/command.h"
#include "services/cli/ops/watch/watch_run.h"

/* It adds --from, --type, --party and --follow to the request. A command that takes
 * --follow ends at the newest record without it. Returns the exit code. */
int watch_command_run(const struct invocation *invocation, const struct watch_request *given);

#endif
