#include "services/cli/approval/policy_command.h"

int cmd_approval_approve_policy(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct policy_change policy;

    if (policy_change_open(invocation, &policy, &error) == APM_OK)
        error.err = schema_change_approve(&policy.change, &error);
    return schema_change_close(&policy.change, &error);
}
