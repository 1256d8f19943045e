#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

int cmd_approval_withdraw(const struct invocation *invocation)
{
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_WITHDRAW,
                                            .id = invocation->args[0]};
    struct command_error error = {0};
    struct submitter submitter;
    json_t *approval = nullptr;

    if (submitter_open(&invocation->target, &submitter, &error) == APM_OK &&
        approval_call(&submitter, task, &approval, &error) == APM_OK) {
        if (say_is_json(invocation))
            output_json(approval);
        else
            (void)printf("%s is withdrawn\n", json_text(approval, "id"));
    }
    json_decref(approval);
    return say_error(invocation, &error);
}
