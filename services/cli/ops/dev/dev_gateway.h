/*
 * dev_gateway - the gateways of a development cluster.
 *
 * apm2d starts one for each node that has conf.d/gateway.yaml. All read one folder of callers, and
 * act as the caller dev for requests without credentials.
 */
#ifndef APM2_CLI_DEV_GATEWAY_H
#define APM2_CLI_DEV_GATEWAY_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/error.h"
#include "services/cli/ops/base/target.h"
#include "services/cli/ops/gateway/caller_folder.h"

#define DEV_GATEWAY_CALLER "dev"

bool dev_gateway_is_on(const struct cluster *cluster);

/* Writes the settings of all nodes. PORT_IN_USE if a new gateway could not listen. */
[[nodiscard]] enum apm_err dev_gateway_configure(const struct cluster *cluster,
                                                 struct command_error *ret_error);

/* Adds the caller dev to the running cluster, unless it exists. */
[[nodiscard]] enum apm_err dev_gateway_add_caller(const struct target *target,
                                                  const struct cluster *cluster,
                                                  struct command_error *ret_error);

#endif
