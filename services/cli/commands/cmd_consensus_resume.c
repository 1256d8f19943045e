#include "services/cli/governance/pause_command.h"

int cmd_consensus_resume(const struct invocation *invocation)
{
    return pause_command(invocation, false);
}
