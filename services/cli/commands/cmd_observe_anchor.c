#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/observation.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/observe/observer.h"

constexpr unsigned TIMEOUT_MS = 30000;
constexpr unsigned REPLY_MS = 500;

/* The node holds each request for at most 20 s, and ends the last one when the time is up. */
static json_t *await_anchor(const struct invocation *invocation, uint64_t end_ms,
                            struct command_error *error)
{
    struct target each = invocation->target;

    for (uint64_t awaited = 0;;) {
        const uint64_t now_ms = clock_mono_ms(), left_ms = end_ms > now_ms ? end_ms - now_ms : 1;
        target_set_timeout(&each, left_ms + REPLY_MS);
        json_t *answer =
            observation_query(&each,
                              json_pack("{s:s, s:I, s:I}", "op", "anchor", "wait_ms",
                                        (json_int_t)left_ms, "awaited", (json_int_t)awaited),
                              nullptr, error);
        awaited = json_u64(answer, "awaited");
        if (awaited == 0)
            return answer;
        json_decref(answer);
        if (!say_is_json(invocation))
            (void)fprintf(stderr, "still waiting for anchor %llu\n", (unsigned long long)awaited);
    }
}

int cmd_observe_anchor(const struct invocation *invocation)
{
    struct command_error error = {0};
    uint64_t timeout_ms = target_timeout(&invocation->target, TIMEOUT_MS);

    json_t *made = await_anchor(invocation, clock_mono_ms() + timeout_ms, &error);
    if (made != nullptr && say_is_json(invocation))
        observer_print_json(made);
    else if (made != nullptr)
        (void)printf("anchor %llu is record %llu of kernel\n",
                     (unsigned long long)json_u64(made, "anchor"),
                     (unsigned long long)json_u64(made, "seq"));
    json_decref(made);
    return say_error(invocation, &error);
}
