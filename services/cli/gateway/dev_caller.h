/*
 * dev_caller - the caller as which the gateways of a development cluster act.
 */
#ifndef APM2_CLI_DEV_CALLER_H
#define APM2_CLI_DEV_CALLER_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/line/command.h"

/* Adds the caller dev to the running cluster, unless it exists. Reports a failure, and returns the
 * exit code. */
int dev_gateway_add_caller(const struct invocation *invocation, const struct cluster *cluster);

#endif
