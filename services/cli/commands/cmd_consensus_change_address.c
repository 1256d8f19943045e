#include "services/cli/governance/move.h"

int cmd_consensus_change_address(const struct invocation *invocation)
{
    return move_run(invocation);
}
