/* The command keeps its sessions in a static list, but all simulated processes share one memory. So
 * commands run one at a time, and each begins with an empty list. */
#include "services/cli/ops/cluster/session.c" // NOLINT(bugprone-suspicious-include): for the list

#include "tests/whole/operator/operator.h"

void command_forget_sessions(void)
{
    sessions = nullptr;
}
