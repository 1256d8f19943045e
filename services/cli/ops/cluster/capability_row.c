#include "services/cli/ops/cluster/capability_row.h"

#include "services/cli/ops/cluster/reading.h"

json_t *capability_row(const struct target *target, const char *space, const char *id,
                       struct command_error *error)
{
    json_t *args = json_pack("{s:s*, s:s}", "namespace", space, "id", id), *body = nullptr,
           *row = nullptr;
    const struct reading reading = {.target = target, .request = {nullptr, "capabilities", args}};

    if (read_quietly(reading, &body, error) == APM_OK)
        row = json_incref(json_array_get(json_object_get(body, "capabilities"), 0));
    json_decref(body);
    json_decref(args);
    return row;
}
