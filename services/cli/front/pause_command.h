/*
 * pause_command - `apm2 consensus pause` and `resume`.
 */
#ifndef APM2_CLI_PAUSE_COMMAND_H
#define APM2_CLI_PAUSE_COMMAND_H

#include "services/cli/line/say.h"

/* Returns the exit code. */
int pause_command(const struct invocation *invocation, bool is_paused);

#endif
