#include "common/pure/wire/wire.h"

#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "common/pure/wire/wire_desc.h"
#include "common/pure/wire/wire_quick.h"

/* What a head of an array, a bin or a str, and a u64 take at most. */
constexpr unsigned HEAD_BYTES_MAX = 5;
constexpr unsigned U64_BYTES_MAX = 9;

static const void *field_at(const struct wire_field *field, const void *msg)
{
    return (const uint8_t *)msg + field->offset;
}

/* A blob list that was decoded is its own encoding. */
static bool is_raw(const struct blobs *blobs)
{
    return blobs->items == nullptr;
}

/* True unless the decoder would refuse the value. */
QUICK bool is_encodable(const struct wire_field *field, const void *value)
{
    const struct span *span = value;
    const struct blobs *blobs = value;

    switch (field->kind) {
    case WIRE_KIND_u64:
    case WIRE_KIND_hash:
    case WIRE_KIND_key:
    case WIRE_KIND_sig:
    case WIRE_KIND_rank:
        return true;
    case WIRE_KIND_str:
        return span->size <= field->limit &&
               (quick_is_ascii(span->data, span->size) || utf8_is_valid(*span));
    case WIRE_KIND_bytes:
        return span->size <= field->limit;
    case WIRE_KIND_hashes:
        return span->size % sizeof(struct hash) == 0 &&
               span->size / sizeof(struct hash) <= field->limit;
    case WIRE_KIND_blobs:
        return blobs->n <= field->limit;
    }
    MUST_NOT_REACH("a wire kind");
}

static void encode_rank(struct writer *writer, const struct rank *rank)
{
    quick_write_array(writer, 3);
    quick_write_u64(writer, rank->epoch);
    quick_write_u64(writer, rank->term);
    quick_write_u64(writer, rank->seq);
}

static void encode_blobs(struct writer *writer, const struct blobs *blobs)
{
    quick_write_array(writer, blobs->n);
    if (is_raw(blobs)) {
        MUST(blobs->n == 0 || blobs->raw.size > 0);
        writer_raw(writer, blobs->raw);
        return;
    }
    for (uint32_t i = 0; i < blobs->n; i++)
        quick_write_bin(writer, blobs->items[i]);
}

QUICK void encode_field(struct writer *writer, enum wire_kind kind, const void *value)
{
    switch (kind) {
    case WIRE_KIND_u64:
        quick_write_u64(writer, *(const uint64_t *)value);
        return;
    case WIRE_KIND_hash:
        quick_write_bin(writer, span_of(value, sizeof(struct hash)));
        return;
    case WIRE_KIND_key:
        quick_write_bin(writer, span_of(value, sizeof(struct key)));
        return;
    case WIRE_KIND_sig:
        quick_write_bin(writer, span_of(value, sizeof(struct sig)));
        return;
    case WIRE_KIND_rank:
        encode_rank(writer, value);
        return;
    case WIRE_KIND_str:
        quick_write_str(writer, *(const struct span *)value);
        return;
    case WIRE_KIND_bytes:
    case WIRE_KIND_hashes:
        quick_write_bin(writer, *(const struct span *)value);
        return;
    case WIRE_KIND_blobs:
        encode_blobs(writer, value);
        return;
    }
}

QUICK void put_field(struct writer *writer, const struct wire_field *field, const void *value)
{
    if (is_encodable(field, value))
        encode_field(writer, field->kind, value);
    else
        writer->overflow = true;
}

#define COUNT_FIELD(S, kind, field, limit) +1
#define PUT_FIELD(S, kind, field, limit)                                                           \
    put_field(&writer, &(struct wire_field){#field, WIRE_KIND_##kind, 0, limit}, &event->field);

/* Every lease that runs out derives an event, so its fields are spelled out. */
static size_t encode_event(const struct wire_event *event, uint8_t *out, size_t capacity)
{
    struct writer writer = {out, capacity, 0, false};

    quick_write_array(&writer, 1 FIELDS_event(COUNT_FIELD, event));
    quick_write_u64(&writer, WIRE_event);
    FIELDS_event(PUT_FIELD, event);
    return writer.overflow ? 0 : writer.size;
}

size_t wire_encode(enum wire_id id, const void *msg, uint8_t *out, size_t capacity)
{
    if (id == WIRE_event)
        return encode_event(msg, out, capacity);

    struct writer writer = {out, capacity, 0, false};
    const struct wire_desc *desc = wire_desc_of((uint64_t)id);
    MUST(desc != nullptr);
    quick_write_array(&writer, desc->n_fields + 1);
    quick_write_u64(&writer, (uint64_t)id);
    for (uint32_t i = 0; i < desc->n_fields; i++) {
        const struct wire_field *field = &desc->fields[i];
        put_field(&writer, field, field_at(field, msg));
    }
    return writer.overflow ? 0 : writer.size;
}

static size_t blobs_max(const struct blobs *blobs)
{
    if (is_raw(blobs))
        return HEAD_BYTES_MAX + blobs->raw.size;

    size_t size = HEAD_BYTES_MAX;
    for (uint32_t i = 0; i < blobs->n; i++)
        size += HEAD_BYTES_MAX + blobs->items[i].size;
    return size;
}

static size_t field_max(enum wire_kind kind, const void *value)
{
    switch (kind) {
    case WIRE_KIND_u64:
        return U64_BYTES_MAX;
    case WIRE_KIND_hash:
        return HEAD_BYTES_MAX + sizeof(struct hash);
    case WIRE_KIND_key:
        return HEAD_BYTES_MAX + sizeof(struct key);
    case WIRE_KIND_sig:
        return HEAD_BYTES_MAX + sizeof(struct sig);
    case WIRE_KIND_rank:
        return HEAD_BYTES_MAX + 3 * U64_BYTES_MAX;
    case WIRE_KIND_str:
    case WIRE_KIND_bytes:
    case WIRE_KIND_hashes:
        return HEAD_BYTES_MAX + ((const struct span *)value)->size;
    case WIRE_KIND_blobs:
        return blobs_max(value);
    }
    MUST_NOT_REACH("a wire kind");
}

size_t wire_encoded_max(enum wire_id id, const void *msg)
{
    const struct wire_desc *desc = wire_desc_of((uint64_t)id);
    MUST(desc != nullptr);

    size_t size = HEAD_BYTES_MAX + U64_BYTES_MAX;
    for (uint32_t i = 0; i < desc->n_fields; i++) {
        const struct wire_field *field = &desc->fields[i];
        size += field_max(field->kind, field_at(field, msg));
    }
    return size;
}
