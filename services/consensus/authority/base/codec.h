/*
 * codec - a stream of values that one function can both write and read.
 *
 * Pure. Each call takes a pointer to a value: a saving codec writes the value, and a loading codec
 * sets it. So the two directions cannot differ in order or size. A saving codec never writes
 * through the pointer.
 *
 * Integers are LEB128 in their shortest form, a slot is its number plus one with 0 for none, and a
 * text is its size and its bytes. The first fault sticks: from then on nothing is written, and
 * every value that is read is zero, empty or no slot.
 */
#ifndef APM2_AUTHORITY_CODEC_H
#define APM2_AUTHORITY_CODEC_H

#include "common/pure/base/slot_index.h"

struct codec_sink {
    uint8_t *piece; /* the caller's buffer */
    size_t piece_size;
    bool (*put)(void *context, struct span piece); /* false: give up */
    void *context;
};

struct codec_source {
    /* The next piece, which stays valid until the next call. Size 0: there is no more. */
    struct span (*next)(void *context);
    void *context;
};

struct codec {
    const struct codec_sink *sink; /* nullptr: it loads */
    const struct codec_source *source;
    size_t n_written; /* of the sink's piece */
    struct span unread;
    const char *fault; /* nullptr: none */
};

static inline bool codec_loads(const struct codec *codec)
{
    return codec->sink == nullptr;
}

static inline bool codec_is_good(const struct codec *codec)
{
    return codec->fault == nullptr;
}

/* Notes the fault unless the condition holds. Returns whether the codec is still good. */
static inline bool codec_expect(struct codec *codec, bool condition, const char *fault)
{
    if (!condition && codec->fault == nullptr)
        codec->fault = fault;
    return codec->fault == nullptr;
}

void codec_bytes(struct codec *codec, void *bytes, size_t size);
void codec_u64(struct codec *codec, uint64_t *value);
void codec_u32(struct codec *codec, uint32_t *value);
void codec_bool(struct codec *codec, bool *value);
/* A number from 0 to `max`. */
void codec_count(struct codec *codec, uint32_t *value, uint32_t max);
/* A number below `n_slots`, or SLOT_NONE. */
void codec_slot(struct codec *codec, uint32_t *slot, uint32_t n_slots);
void codec_text(struct codec *codec, void *bytes, uint32_t *size, uint32_t max);
/* A text that ends with its only zero byte, in `capacity` bytes. */
void codec_string(struct codec *codec, char *text, size_t capacity);

static inline void codec_hash(struct codec *codec, struct hash *hash)
{
    codec_bytes(codec, hash->b, sizeof(hash->b));
}

static inline void codec_key(struct codec *codec, struct key *key)
{
    codec_bytes(codec, key->b, sizeof(key->b));
}

/* One byte if it is zero. A loading codec needs it to be zero before. */
void codec_optional_hash(struct codec *codec, struct hash *hash);

/* Hands over the last piece, or checks that no bytes are left. Returns the fault. */
const char *codec_end(struct codec *codec);

#endif
