/*
 * denied_read - the hint for a read that the validators refuse, which names the command's options.
 */
#ifndef APM2_CLI_DENIED_READ_H
#define APM2_CLI_DENIED_READ_H

#include "services/cli/line/command.h"

void denied_read_hint(const struct invocation *invocation, struct command_error *error);

#endif
