#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/cluster/observation.h"
#include "services/cli/observe/observer.h"

int cmd_observe_anchor(const struct invocation *invocation)
{
    struct invocation patient = *invocation;
    struct command_error error = {0};

    if (!has_option(invocation, OPTION_timeout))
        patient.option[OPTION_timeout] = "30s";
    json_t *made = observation_query(&patient, json_pack("{s:s}", "op", "anchor"), NULL, &error);
    if (made != NULL && say_is_json(invocation))
        observer_print_json(made);
    else if (made != NULL)
        (void)printf("anchor %llu is record %llu of kernel\n",
                     (unsigned long long)json_u64(made, "anchor"),
                     (unsigned long long)json_u64(made, "seq"));
    json_decref(made);
    return say_error(invocation, &error);
}
