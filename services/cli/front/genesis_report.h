/*
 * genesis_report - what a genesis file says, who has signed it, and what to type next.
 */
#ifndef APM2_CLI_GENESIS_REPORT_H
#define APM2_CLI_GENESIS_REPORT_H

#include "services/cli/line/command.h"

/* Prints it, whether T0 signatures are missing or not; anything else that is wrong is an error. */
[[nodiscard]] enum apm_err genesis_report(const struct invocation *invocation, const char *path,
                                          struct command_error *ret_error);

#endif
