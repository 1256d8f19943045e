#include "services/cli/submit/full_table.h"

#include <stdio.h>

#include "services/cli/ops/cluster/ask.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_text.h"
#include "common/pure/event/event.h"

static json_t *ask_limits(const struct target *target)
{
    struct command_error ignored = {0};
    json_t *limits = nullptr;

    return ask(target, "parameters", nullptr, &limits, &ignored) == APM_OK ? limits : nullptr;
}

uint64_t full_table_exceeded(const json_t *limits, const char *name, uint64_t share)
{
    uint64_t max = json_u64(json_object_get(limits, "parameters"), name);

    return share > max ? max : 0;
}

static void warn(const json_t *limits, const char *name, uint64_t share)
{
    unsigned long long max = full_table_exceeded(limits, name, share);

    if (max != 0)
        (void)fprintf(stderr,
                      "apm2: note: %s is %llu, but the whole cluster allows %llu: this "
                      "share keeps no room for others\n",
                      name, (unsigned long long)share, max);
}

void full_table_warn(const struct invocation *invocation)
{
    const struct bounds bounds = {1, EVENT_ROOM_MAX};
    struct command_error ignored = {0};
    uint64_t leases = 0, actors = 0;

    if (parse_u64(invocation, OPTION_leases_max, bounds, &leases, &ignored) != APM_OK ||
        parse_u64(invocation, OPTION_actors_max, bounds, &actors, &ignored) != APM_OK ||
        leases + actors == 0)
        return;
    json_t *limits = ask_limits(&invocation->target);
    warn(limits, "leases_max", leases);
    warn(limits, "actors_max", actors);
    json_decref(limits);
}
