/*
 * caller_report - prints a caller of the gateway.
 */
#ifndef APM2_CLI_CALLER_REPORT_H
#define APM2_CLI_CALLER_REPORT_H

#include "common/platform/keys/caller_file.h"
#include "services/cli/line/command.h"

/* Prints the caller with its new token. */
void credential_report(const struct invocation *invocation, const struct caller_file *file,
                       const char *token);

#endif
