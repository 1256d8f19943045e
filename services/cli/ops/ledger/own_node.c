#include "services/cli/ops/ledger/own_node.h"

#include "services/cli/ops/cluster/node_conf.h"

enum apm_err own_node_open(const struct target *target, const char *program,
                           struct own_node *ret_own, struct command_error *ret_error)
{
    *ret_own = (struct own_node){.target = *target};
    if (node_conf_open(target, &ret_own->node, &ret_own->conf, ret_error) != APM_OK)
        return ret_error->err;
    ret_own->target.node = ret_own->node.name;
    ret_own->database = node_conf_database(target, ret_own->conf, program);
    return node_conf_genesis(ret_own->conf, &ret_own->genesis, ret_error);
}

void own_node_close(struct own_node *own)
{
    genesis_destroy(&own->genesis);
    conf_destroy(&own->conf);
}
