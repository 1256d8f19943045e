/*
 * host_upgrade - the node of this host goes over to the programs that are installed now, without
 * costing the cluster its quorum.
 */
#ifndef APM2_CLI_HOST_UPGRADE_H
#define APM2_CLI_HOST_UPGRADE_H

#include "services/cli/ops/cluster/cluster.h"

/* Whether apm2d or one of its services still runs a program whose file was replaced. */
[[nodiscard]] enum apm_err host_upgrade_is_due(const struct cluster_node *node, bool *ret_is_due,
                                               struct command_error *ret_error);

/* Returns once the other validators are a quorum without this one, or there is none to lose.
 * ret_n_working: how many validators work now. UNHEALTHY: this one is needed. */
[[nodiscard]] enum apm_err host_upgrade_await_turn(const struct cluster_node *node,
                                                   uint64_t *ret_n_working,
                                                   struct command_error *ret_error);

/* Returns once this node sees that many validators work, itself included. */
[[nodiscard]] enum apm_err host_upgrade_await_return(const struct cluster_node *node,
                                                     uint64_t n_working, uint64_t timeout_ms,
                                                     struct command_error *ret_error);

#endif
