#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/ledger/sync_from_state.h"
#include "services/cli/output/output_json.h"

int cmd_sync_from_state(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster_node node;
    uint64_t height = 0;

    if (sync_from_state(&invocation->target, &node, &height, &error) != APM_OK)
        return say_error(invocation, &error);
    json_t *answer = json_pack("{s:s, s:I}", "node", node.name, "height", (json_int_t)height);
    if (say_is_json(invocation))
        output_json(answer);
    else
        (void)printf("%s has caught up, at height %llu\n", node.name, (unsigned long long)height);
    json_decref(answer);
    return 0;
}
