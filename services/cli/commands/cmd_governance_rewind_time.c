#include "services/cli/governance/rewind.h"

int cmd_governance_rewind_time(const struct invocation *invocation)
{
    return rewind_propose(invocation);
}
