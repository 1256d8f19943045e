/*
 * own_node - a node on this host, with what an operation needs to work on its ledger.
 */
#ifndef APM2_CLI_OWN_NODE_H
#define APM2_CLI_OWN_NODE_H

#include "common/platform/conf/conf_value.h"
#include "common/platform/db/db_console.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

struct own_node {
    struct target target; /* names this node */
    struct cluster_node node;
    struct conf *conf;
    struct genesis *genesis;
    struct db_console_setup database;
};

/* The node that node_conf_open() finds. PostgreSQL sees the connection under the name `program`.
 * The result points into itself, so it must not be copied. Close it after a failure too. */
[[nodiscard]] enum apm_err own_node_open(const struct target *target, const char *program,
                                         struct own_node *ret_own, struct command_error *ret_error);
void own_node_close(struct own_node *own);

#endif
