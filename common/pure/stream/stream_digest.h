/*
 * stream_digest - what a witness sends in place of a large item of a stream.
 */
#ifndef APM2_STREAM_DIGEST_H
#define APM2_STREAM_DIGEST_H

#include "common/pure/base/hash.h"
#include "common/pure/wire/wire.h"

/* All validators send a smaller item whole, so that none of them can delay it. */
#define STREAM_DIGEST_FROM_BYTES (4u * KIB)

static inline struct wire_stream_digest stream_digest_of(uint64_t position, struct span item)
{
    return (struct wire_stream_digest){position, item.size, hash_tagged("apm2/item/1", &item, 1)};
}

#endif
