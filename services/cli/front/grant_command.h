/*
 * grant_command - `capability grant` and `capability delegate`.
 */
#ifndef APM2_CLI_GRANT_COMMAND_H
#define APM2_CLI_GRANT_COMMAND_H

#include "services/cli/line/say.h"

/* Submits the command line's grant, and then gives --name to --grantee. Returns the exit code. */
int grant_command(const struct invocation *invocation);

#endif
