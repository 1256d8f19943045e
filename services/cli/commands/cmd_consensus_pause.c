#include "services/cli/front/pause_command.h"

int cmd_consensus_pause(const struct invocation *invocation)
{
    return pause_command(invocation, true);
}
