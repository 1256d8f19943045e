#include "services/cli/front/grant_command.h"

int cmd_capability_grant(const struct invocation *invocation)
{
    return grant_command(invocation);
}
