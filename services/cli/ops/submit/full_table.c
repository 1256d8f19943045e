#include "services/cli/ops/submit/full_table.h"

#include "common/pure/event/event.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"

uint64_t full_table_exceeded(const json_t *limits, const char *name, uint64_t share)
{
    uint64_t max = json_u64(json_object_get(limits, "parameters"), name);

    return share > max ? max : 0;
}

static void warn(const json_t *limits, const char *name, uint64_t share)
{
    unsigned long long max = full_table_exceeded(limits, name, share);

    if (max != 0)
        tell_warning("note: %s is %llu, but the whole cluster allows %llu: this "
                     "share keeps no room for others",
                     name, (unsigned long long)share, max);
}

void full_table_warn(const struct target *target, uint64_t leases_max, uint64_t actors_max)
{
    json_t *limits = nullptr;

    if (ask(target, "parameters", nullptr, &limits, &(struct command_error){0}) != APM_OK)
        return;
    warn(limits, "leases_max", leases_max);
    warn(limits, "actors_max", actors_max);
    json_decref(limits);
}
