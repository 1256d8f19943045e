#include <stdio.h>
#include <time.h>

#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/dev/dev_wait.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned HEALTHY_TIMEOUT_MS = 60000;

int cmd_dev_restart(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster cluster;
    char dir[CLUSTER_PATH_MAX];
    uint64_t timeout_ms = target_timeout(&invocation->target, HEALTHY_TIMEOUT_MS),
             began_ms = clock_mono_ms();

    enum apm_err err = cluster_dev_current(&invocation->target, dir, &error);
    if (err == APM_OK)
        err = cluster_read(dir, &cluster, &error);
    if (err == APM_OK)
        err = watcher_ask(dir, "restart", positionals(invocation), nullptr, &error);
    if (err == APM_OK)
        err = dev_wait_healthy(&cluster, timeout_ms, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);

    uint64_t elapsed_ms = clock_mono_ms() - began_ms;
    if (say_is_json(invocation))
        (void)printf("{\"elapsed_ms\": %llu}\n", (unsigned long long)elapsed_ms);
    else
        (void)printf("working again after %llu.%llu s\n", (unsigned long long)(elapsed_ms / 1000),
                     (unsigned long long)(elapsed_ms % 1000 / 100));
    return 0;
}
