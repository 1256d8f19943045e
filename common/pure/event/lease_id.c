#include "common/pure/event/lease_id.h"

#include <endian.h>

#include "common/pure/base/limits.h"

static_assert(BUNDLE_EVENTS_MAX <= UINT16_MAX, "a position takes two bytes");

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

bool lease_name_is_of_session(struct span resource)
{
    if (resource.size <= LEASE_SESSION_DIGITS)
        return false;
    const uint8_t *digits = resource.data + resource.size - LEASE_SESSION_DIGITS;
    for (size_t i = 0; i < LEASE_SESSION_DIGITS; i++)
        if (!(digits[i] >= '0' && digits[i] <= '9') && !(digits[i] >= 'a' && digits[i] <= 'f'))
            return false;
    return digits[-1] == '#';
}
