#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/dev/dev_control.h"

int cmd_dev_add_node(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster cluster;

    if (dev_grow(&invocation->target, &cluster, &error) != APM_OK)
        return say_error(invocation, &error);

    const struct cluster_node *node = &cluster.nodes[cluster.n - 1];
    if (say_is_json(invocation))
        (void)printf("{\"node\": \"%s\", \"address\": \"%s\", \"key_file\": \"%s/keys/%s.pem\"}\n",
                     node->name, node->address, node->dir, node->name);
    else
        (void)fputs(advice("%s at %s runs, and waits until T0 approves it\n"
                           "next: apm2 consensus add-validator --id %s --address %s --key-file "
                           "%s/keys/%s.pem --approve-with %s/t0/*.pem\n"
                           "`apm2 --node %s consensus status` then shows how it catches up\n",
                           node->name, node->address, node->name, node->address, node->dir,
                           node->name, cluster.dir, node->name)
                        .text,
                    stdout);
    return 0;
}
