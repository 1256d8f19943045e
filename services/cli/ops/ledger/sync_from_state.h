/*
 * sync_from_state - lets a node on this host give up its blocks for a certified state of its peers.
 */
#ifndef APM2_CLI_SYNC_FROM_STATE_H
#define APM2_CLI_SYNC_FROM_STATE_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

/* It asks for a confirmation, and returns when the node has caught up to `ret_height`. */
[[nodiscard]] enum apm_err sync_from_state(const struct target *target,
                                           struct cluster_node *ret_node, uint64_t *ret_height,
                                           struct command_error *ret_error);

#endif
