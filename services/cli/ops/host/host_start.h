/*
 * host_start - starts and restarts the installed node of this host.
 */
#ifndef APM2_CLI_HOST_START_H
#define APM2_CLI_HOST_START_H

#include "services/cli/ops/cluster/cluster.h"

/* Now and at every boot, by systemd, unless its consensus answers. Nothing happens for other nodes,
 * nor without root: what to type then is said elsewhere. */
[[nodiscard]] enum apm_err host_start(const struct cluster_node *node,
                                      struct command_error *ret_error);

/* Needs root. Returns once its services are up, or known to fail. */
[[nodiscard]] enum apm_err host_restart(struct command_error *ret_error);

#endif
