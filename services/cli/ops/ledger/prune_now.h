/*
 * prune_now - has a node on this host prune its ledger at once, and waits for the result.
 */
#ifndef APM2_CLI_PRUNE_NOW_H
#define APM2_CLI_PRUNE_NOW_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

/* `is_compacting` also writes the tables anew, after a confirmation. `ret_result` is the node's
 * report. */
[[nodiscard]] enum apm_err prune_now(const struct target *target, bool is_compacting,
                                     struct cluster_node *ret_node, json_t **ret_result,
                                     struct command_error *ret_error);

#endif
