#include <stdio.h>

#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/dev/dev_wait.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned DOWN_TIMEOUT_MS = 60000;

int cmd_dev_down(const struct invocation *invocation)
{
    struct command_error error = {0};
    char dir[CLUSTER_PATH_MAX];
    uint64_t timeout_ms = target_timeout(&invocation->target, DOWN_TIMEOUT_MS);
    bool is_all = invocation->n_args == 0;

    enum apm_err err = cluster_dev_current(&invocation->target, dir, &error);
    if (err == APM_OK)
        err = watcher_ask(dir, is_all ? "down" : "stop", positionals(invocation), nullptr, &error);
    if (err == APM_OK)
        err = dev_wait_down(dir, invocation, timeout_ms, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);

    if (say_is_json(invocation))
        (void)printf("{\"down\": %s}\n", is_all ? "\"all\"" : "\"named\"");
    else if (is_all)
        (void)printf("down; the data stays in %s\n", dir);
    for (uint32_t i = 0; i < invocation->n_args && !say_is_json(invocation); i++)
        (void)printf("%s is down until: apm2 dev restart %s\n", invocation->args[i],
                     invocation->args[i]);
    return 0;
}
