#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/leadership.h"

static void report(const struct invocation *invocation, const json_t *status, uint64_t elapsed_ms)
{
    const char *leader = json_text(status, "leader_id");
    unsigned long long term = json_u64(status, "term"), ms = elapsed_ms;
    if (say_is_json(invocation))
        (void)printf("{\"leader_id\": \"%s\", \"term\": %llu, \"elapsed_ms\": %llu}\n", leader,
                     term, ms);
    else
        (void)printf("leader is %s, term %llu, after %llu ms\n", leader, term, ms);
}

int cmd_consensus_transfer_leadership(const struct invocation *invocation)
{
    const uint64_t began_ms = clock_mono_ms();
    struct command_error error = {0};
    json_t *status = nullptr;

    if (leadership_transfer(&invocation->target, invocation->option[OPTION_to], &status, &error) !=
        APM_OK)
        return say_error(invocation, &error);
    report(invocation, status, clock_mono_ms() - began_ms);
    json_decref(status);
    return 0;
}
