#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/ledger/node_repair.h"

int cmd_ledger_repair(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct node_repair result;

    if (node_repair(&invocation->target, &result, &error) != APM_OK)
        return say_error(invocation, &error);
    const unsigned long long height = result.kept_height, floor = result.raised_floor;
    if (floor > 0 && !say_is_json(invocation))
        (void)printf("the damaged blocks are pruned, with all up to %llu\n", floor);
    if (say_is_json(invocation))
        (void)printf("{\"was_damaged\": %s, \"kept_height\": %llu, \"raised_floor\": %llu}\n",
                     result.was_damaged ? "true" : "false", height, floor);
    else if (result.is_intact_again)
        (void)printf("the ledger is intact again\n");
    else if (result.was_damaged)
        (void)printf("intact up to block %llu; the node %s\nnext: %s\n", height,
                     result.is_back ? "has the later ones back from its peers"
                                    : "gets later ones from its peers now",
                     say_next(invocation, "apm2 ledger verify-chain").text);
    else
        (void)printf("nothing is damaged\n");
    return 0;
}
