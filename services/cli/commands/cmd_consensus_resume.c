#include "services/cli/governance/pausing.h"

int cmd_consensus_resume(const struct invocation *invocation)
{
    return pausing_run(invocation, false);
}
