#include "services/cli/front/pause_command.h"

int cmd_consensus_resume(const struct invocation *invocation)
{
    return pause_command(invocation, false);
}
