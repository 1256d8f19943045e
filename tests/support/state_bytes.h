/*
 * state_bytes - a saved state in one buffer of the caller's, as a sink and as a source.
 */
#ifndef APM2_TESTS_STATE_BYTES_H
#define APM2_TESTS_STATE_BYTES_H

#include "services/consensus/authority/base/codec.h"

struct state_bytes {
    uint8_t *data;
    size_t size, capacity; /* a larger state is refused */
    uint8_t piece[509];    /* so that values often straddle two pieces */
    struct codec_sink sink;
};

static inline bool state_bytes_put(void *context, struct span piece)
{
    struct state_bytes *bytes = context;

    if (piece.size > bytes->capacity - bytes->size)
        return false;
    memcpy(bytes->data + bytes->size, piece.data, piece.size);
    bytes->size += piece.size;
    return true;
}

/* Empties the buffer. */
static inline const struct codec_sink *state_bytes_sink(struct state_bytes *bytes)
{
    bytes->size = 0;
    bytes->sink = (struct codec_sink){bytes->piece, sizeof(bytes->piece), state_bytes_put, bytes};
    return &bytes->sink;
}

static inline struct span state_bytes_span(const struct state_bytes *bytes)
{
    return span_of(bytes->data, bytes->size);
}

/* The context of a source is the span of what is left. */
static inline struct span state_bytes_next(void *context)
{
    struct span *left = context;
    const struct span piece = span_of(left->data, left->size < 251 ? left->size : 251);

    if (piece.size > 0)
        *left = span_of(left->data + piece.size, left->size - piece.size);
    return piece;
}

#endif
