#include "services/cli/front/object_read.h"

#include "services/cli/ops/object/object_list.h"

int object_read(const struct invocation *invocation, struct apm2_selection selection,
                object_printer *print)
{
    struct command_error error = {0};
    struct apm2_call *call = nullptr;

    if (object_list_read(&invocation->target, selection, &call, &error) == APM_OK)
        print(invocation, call, &error);
    apm2_call_close(&call);
    return say_error(invocation, &error);
}
