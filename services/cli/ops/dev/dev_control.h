/*
 * dev_control - operations on a development cluster that exists.
 *
 * Each takes the cluster that cluster_dev_current() finds. An empty list of names means all nodes.
 */
#ifndef APM2_CLI_DEV_CONTROL_H
#define APM2_CLI_DEV_CONTROL_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

[[nodiscard]] enum apm_err dev_open(const struct target *target, struct cluster *ret_cluster,
                                    struct command_error *ret_error);

/* Adds a node that is no validator yet, and starts it if the cluster runs. It is the last one of
 * `ret_cluster`. */
[[nodiscard]] enum apm_err dev_grow(const struct target *target, struct cluster *ret_cluster,
                                    struct command_error *ret_error);

[[nodiscard]] enum apm_err dev_down(const struct target *target, struct word_list names,
                                    char ret_dir[CLUSTER_PATH_MAX],
                                    struct command_error *ret_error);

/* Returns when the nodes are healthy again. */
[[nodiscard]] enum apm_err dev_restart(const struct target *target, struct word_list names,
                                       struct command_error *ret_error);

/* What apm2d knows. Each node also has "consensus", which is its own status or null. */
[[nodiscard]] enum apm_err dev_status(const struct cluster *cluster, json_t **ret_state,
                                      struct command_error *ret_error);

#endif
