#include "services/cli/front/approval_command.h"

int cmd_approval_deny(const struct invocation *invocation)
{
    return approval_vote_command(invocation, APM2_APPROVAL_DENY);
}
