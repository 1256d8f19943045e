#include "common/pure/event/lease_id.h"

#include "common/pure/base/limits.h"

_Static_assert(BUNDLE_EVENTS_MAX <= UINT16_MAX, "a position takes two bytes");

struct hash lease_id(const struct hash *bundle, uint64_t position)
{
    struct hash id = *bundle;

    id.b[sizeof(id.b) - 2] = (uint8_t)(position >> 8);
    id.b[sizeof(id.b) - 1] = (uint8_t)position;
    return id;
}
