#include <stdio.h>

#include "services/cli/approval/approval_call.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

int cmd_approval_withdraw(const struct invocation *invocation)
{
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_WITHDRAW,
                                            .id = invocation->args[0]};
    struct command_error error = {0};
    struct object_writer writer;
    json_t *approval = nullptr;

    if (object_writer_open(invocation, &writer, &error) == APM_OK &&
        approval_call(&writer, task, &approval, &error) == APM_OK) {
        if (say_is_json(invocation))
            output_json(approval);
        else
            (void)printf("%s is withdrawn\n", json_text(approval, "id"));
    }
    json_decref(approval);
    return object_writer_close(&writer, &error);
}
