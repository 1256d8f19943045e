/*
 * host_upgrade - the node of this host goes over to the programs that are installed now, without
 * costing the cluster its quorum.
 */
#ifndef APM2_CLI_HOST_UPGRADE_H
#define APM2_CLI_HOST_UPGRADE_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

/* Returns when the node takes part again. `ret_was_due`: it ran older programs, and was restarted.
 * UNHEALTHY: the cluster cannot do without it, or it has not come back. */
[[nodiscard]] enum apm_err host_upgrade(const struct target *target, struct cluster_node *ret_node,
                                        bool *ret_was_due, struct command_error *ret_error);

#endif
