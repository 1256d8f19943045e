/*
 * host_report - what several commands print about the node of this host.
 */
#ifndef APM2_CLI_HOST_REPORT_H
#define APM2_CLI_HOST_REPORT_H

#include <jansson.h>

#include "services/cli/line/command.h"

/* The findings of ops/doctor/checkup.h. */
void doctor_print(const struct invocation *invocation, const json_t *findings);

/* It has joined the validators. */
void host_report_joined(const struct invocation *invocation, const char *id);

#endif
