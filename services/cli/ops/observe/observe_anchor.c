#include "services/cli/ops/observe/observe_anchor.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/observation.h"

constexpr unsigned TIMEOUT_MS = 30000;
constexpr unsigned REPLY_MS = 500;
/* The node holds each request for at most 20 s, and ends the last one when the time is up. */
json_t *observe_anchor(const struct target *target, struct command_error *error)
{
    const uint64_t end_ms = clock_mono_ms() + target_timeout(target, TIMEOUT_MS);
    struct target each = *target;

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

        tell_note("still waiting for anchor %llu", (unsigned long long)awaited);
    }
}
