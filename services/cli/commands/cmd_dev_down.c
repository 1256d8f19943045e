#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/dev/dev_control.h"

int cmd_dev_down(const struct invocation *invocation)
{
    struct command_error error = {0};
    char dir[CLUSTER_PATH_MAX];
    bool is_all = invocation->n_args == 0;

    if (dev_down(&invocation->target, positionals(invocation), dir, &error) != APM_OK)
        return say_error(invocation, &error);

    if (say_is_json(invocation))
        (void)printf("{\"down\": %s}\n", is_all ? "\"all\"" : "\"named\"");
    else if (is_all)
        (void)printf("down; the data stays in %s\n", dir);
    for (uint32_t i = 0; i < invocation->n_args && !say_is_json(invocation); i++)
        (void)fputs(advice("%s is down until: apm2 dev restart %s\n", invocation->args[i],
                           invocation->args[i])
                        .text,
                    stdout);
    return 0;
}
