/*
 * holders - the present holders with which a watch begins, copied from a listing.
 *
 * A zeroed struct has none. Only holders_copy needs the engine's mutex.
 */
#ifndef APM2_LIBAPM2_HOLDERS_H
#define APM2_LIBAPM2_HOLDERS_H

#include "common/pure/event/joint.h"
#include "services/libapm2/confirm/listing.h"

struct holder {
    struct hash id;
    struct key issuer;
    struct joint_name member;
    uint64_t token, seq, issued_ms;
    bool is_provisional;
    bool is_over;     /* the record of its end is still to come */
    const char *name; /* behind the resource */
    char resource[];
};

struct holders {
    struct holder **list;
    size_t n;
    uint64_t over_since_ms; /* the earliest end among those that are over; UINT64_MAX: none is */
};

/* The listing is done. */
void holders_copy(const struct listing *listing, struct holders *ret_holders);
/* By resource. */
void holders_sort(struct holders *holders);
void holders_release(struct holders *holders);

#endif
