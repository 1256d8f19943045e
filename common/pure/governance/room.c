#include "common/pure/governance/room.h"

#include "common/pure/base/limits.h"
#include "common/pure/governance/parameter.h"

#define CELLS_PER_MIB (ROOM_SHARES * MIB / OBJECT_CELL_BYTES)
#define LEASES_PER_MIB (ROOM_SHARES * 64u)

static_assert(OBJECTS_HIGHEST + ROOM_MIB_MAX * CELLS_PER_MIB == OBJECT_CELLS_HIGHEST,
              "the largest room needs the highest limit");

uint32_t room_parse(struct span assignment)
{
    const size_t before = sizeof(ROOM_PREFIX) - 1, after = sizeof(ROOM_UNIT) - 1;
    uint64_t mib;

    if (assignment.size < before + after || memcmp(assignment.data, ROOM_PREFIX, before) != 0 ||
        memcmp(assignment.data + assignment.size - after, ROOM_UNIT, after) != 0 ||
        !parameter_number(span_of(assignment.data + before, assignment.size - before - after),
                          &mib))
        return 0;
    return mib <= ROOM_MIB_MAX ? (uint32_t)mib : 0;
}

uint32_t room_limit(uint32_t room_mib, enum limit limit)
{
    const uint32_t n_cells = room_mib * CELLS_PER_MIB;
    const uint32_t n_objects = n_cells < OBJECTS_HIGHEST ? n_cells : OBJECTS_HIGHEST;
    /* The last cell of each object may be nearly empty. */
    const uint32_t values[LIMITS] = {[LIMIT_leases_max] = room_mib * LEASES_PER_MIB,
                                     [LIMIT_objects_max] = n_objects,
                                     [LIMIT_object_cells_max] = n_cells + n_objects};

    return values[limit];
}
