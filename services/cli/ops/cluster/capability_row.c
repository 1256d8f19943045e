#include "services/cli/ops/cluster/capability_row.h"

#include "services/cli/ops/cluster/reading.h"

json_t *capability_row(const struct target *target, const char *space, const char *id,
                       struct command_error *error)
{
    return read_row(target, "capabilities", json_pack("{s:s*, s:s}", "namespace", space, "id", id),
                    error);
}
