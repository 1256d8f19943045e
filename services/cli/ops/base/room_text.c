#include "services/cli/ops/base/room_text.h"

#include "common/pure/base/limits.h"
#include "common/pure/base/quantity.h"
#include "common/pure/governance/room.h"

bool parse_names_room(const char *assignment)
{
    return strncmp(assignment, ROOM_PREFIX, strlen(ROOM_PREFIX)) == 0;
}

enum apm_err parse_room(const char *assignment, uint32_t *ret_mib, struct command_error *ret_error)
{
    const uint64_t mib = (uint64_t)MIB;
    uint64_t bytes = 0;

    if (!quantity_read(assignment + strlen(ROOM_PREFIX), size_units, &bytes) || bytes < mib ||
        bytes > ROOM_MIB_MAX * mib)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s: the room must be a size from 1MiB to %uGiB, as in room=500MiB",
                            assignment, ROOM_MIB_MAX / 1024);
    *ret_mib = (uint32_t)((bytes + mib - 1) / mib);
    return APM_OK;
}
