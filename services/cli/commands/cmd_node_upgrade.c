#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/host/host_upgrade.h"

static int report(const struct invocation *invocation, const char *node, bool was_due)
{
    if (say_is_json(invocation))
        (void)printf("{\"node\": \"%s\", \"version\": \"%s\", \"was_restarted\": %s}\n", node,
                     APM2_VERSION, was_due ? "true" : "false");
    else
        (void)printf("%s runs version %s%s\n", node, APM2_VERSION, was_due ? " now" : " already");
    return 0;
}

int cmd_node_upgrade(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster_node node;
    bool was_due = false;

    if (host_upgrade(&invocation->target, &node, &was_due, &error) != APM_OK)
        return say_error(invocation, &error);
    return report(invocation, node.name, was_due);
}
