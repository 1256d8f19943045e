#include "services/cli/front/approval_command.h"
#include "services/cli/front/approval_text.h"

int cmd_approval_show(const struct invocation *invocation)
{
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_GET, .id = invocation->args[0]};

    return approval_read_command(invocation, task, approval_print);
}
