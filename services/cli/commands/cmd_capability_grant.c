#include "services/cli/ops/consortium/ttl_check.h"
#include "services/cli/front/grant_command.h"

int cmd_capability_grant(const struct invocation *invocation)
{
    return grant_command(invocation);
}
