#include <stdio.h>

#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/dev/dev_control.h"

int cmd_dev_restart(const struct invocation *invocation)
{
    struct command_error error = {0};
    const uint64_t began_ms = clock_mono_ms();

    if (dev_restart(&invocation->target, positionals(invocation), &error) != APM_OK)
        return say_error(invocation, &error);

    uint64_t elapsed_ms = clock_mono_ms() - began_ms;
    if (say_is_json(invocation))
        (void)printf("{\"elapsed_ms\": %llu}\n", (unsigned long long)elapsed_ms);
    else
        (void)printf("working again after %llu.%llu s\n", (unsigned long long)(elapsed_ms / 1000),
                     (unsigned long long)(elapsed_ms % 1000 / 100));
    return 0;
}
