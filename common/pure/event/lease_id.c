#include "common/pure/event/lease_id.h"

#include <endian.h>

#include "common/pure/base/limits.h"

_Static_assert(BUNDLE_EVENTS_MAX <= UINT16_MAX, "a position takes two bytes");

struct hash lease_id(const struct hash *bundle, uint64_t position)
{
    /* In a register: a copy of memory in which two bytes were just changed has to wait for them. */
    uint16_t half __attribute__((vector_size(sizeof(struct hash) / 2)));
    struct hash id;

    memcpy(&half, bundle->b + sizeof(half), sizeof(half));
    half[sizeof(half) / sizeof(half[0]) - 1] = htobe16((uint16_t)position);
    memcpy(id.b, bundle->b, sizeof(half));
    memcpy(id.b + sizeof(half), &half, sizeof(half));
    return id;
}
