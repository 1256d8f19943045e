#include "services/cli/front/pause_command.h"

#include "services/cli/ops/governance/pausing.h"
#include "services/cli/output/output_json.h"

int pause_command(const struct invocation *invocation, bool is_paused)
{
    struct command_error error = {0};
    json_t *done = json_array(),
           *answer = json_pack("{s:b, s:o}", "paused", is_paused, "nodes", done);
    const enum apm_err err = pausing_set(&invocation->target, is_paused, done, &error);

    for (size_t i = 0; !say_is_json(invocation) && i < json_array_size(done); i++)
        (void)printf("%s is %s\n", json_string_value(json_array_get(done, i)),
                     is_paused ? "paused" : "not paused");
    if (err == APM_OK && say_is_json(invocation))
        output_json(answer);
    json_decref(answer);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
