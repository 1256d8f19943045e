/*
 * kept_aside - bundles from validators whose signers are not known here.
 *
 * No I/O. Their signatures are not checked yet. The newest push out the oldest.
 */
#ifndef APM2_KEPT_ASIDE_H
#define APM2_KEPT_ASIDE_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "services/consensus/mempool/body.h"

#define KEPT_ASIDE_MAX 256u
#define KEPT_ASIDE_BYTES_MAX (4u * MIB)

struct kept_bundle {
    struct hash id;
    struct body *body;
    struct key origin; /* the validator that passed it on */
};

struct kept_aside {
    struct kept_bundle ring[KEPT_ASIDE_MAX];
    uint32_t first;
    uint32_t n;
    uint64_t bytes;
    uint64_t height; /* executed when they were judged last */
};

bool kept_aside_has(const struct kept_aside *kept, const struct hash *id);

/* Takes the body over, of a bundle that is not here. Returns how many were pushed out. */
uint32_t kept_aside_put(struct kept_aside *kept, const struct kept_bundle *bundle);

/* The oldest, with its body. There must be one. */
struct kept_bundle kept_aside_take(struct kept_aside *kept);

void kept_aside_release(struct kept_aside *kept);

#endif
