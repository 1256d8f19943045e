#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/observe/observe_anchor.h"

int cmd_observe_anchor(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *made = observe_anchor(&invocation->target, &error);
    if (made != nullptr && say_is_json(invocation))
        observer_print_json(made);
    else if (made != nullptr)
        (void)printf("anchor %llu is record %llu of kernel\n",
                     (unsigned long long)json_u64(made, "anchor"),
                     (unsigned long long)json_u64(made, "seq"));
    json_decref(made);
    return say_error(invocation, &error);
}
