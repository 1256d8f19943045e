/*
 * node_conf - a node's settings, read as its services read them.
 */
#ifndef APM2_CLI_NODE_CONF_H
#define APM2_CLI_NODE_CONF_H

#include "common/platform/conf/conf.h"
#include "common/platform/db/db_console.h"
#include "common/platform/keys/genesis.h"
#include "services/cli/ops/cluster/cluster.h"

/* --config, else the configuration of the node that --node (or the first) names. */
[[nodiscard]] enum apm_err node_conf_read(const struct target *target, struct conf **ret_conf,
                                          struct command_error *ret_error);

/* The same, and the node: with --config, only its name, its files and its run directory. */
[[nodiscard]] enum apm_err node_conf_open(const struct target *target,
                                          struct cluster_node *ret_node, struct conf **ret_conf,
                                          struct command_error *ret_error);

/* The node's genesis. */
[[nodiscard]] enum apm_err node_conf_genesis(const struct conf *conf, struct genesis **ret_genesis,
                                             struct command_error *ret_error);

/* How `program` reaches the node's database, no longer than --timeout says. Borrows from both. */
struct db_console_setup node_conf_database(const struct target *target, const struct conf *conf,
                                           const char *program);

#endif
