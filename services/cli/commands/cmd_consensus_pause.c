#include "services/cli/governance/pausing.h"

int cmd_consensus_pause(const struct invocation *invocation)
{
    return pausing_run(invocation, true);
}
