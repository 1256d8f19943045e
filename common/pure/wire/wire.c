#include "common/pure/wire/wire.h"

#include "common/pure/base/must.h"
#include "common/pure/wire/wire_desc.h"
#include "common/pure/wire/wire_quick.h"

#define FIELD_ROW(S, kind, field, limit)                                                           \
    {#field, WIRE_KIND_##kind, offsetof(struct wire_##S, field), limit},
#define FIELD_ROWS(id, name)                                                                       \
    static const struct wire_field fields_##name[] = {FIELDS_##name(FIELD_ROW, name)};
WIRE_ALL(FIELD_ROWS)

#define DESC(id, name)                                                                             \
    static const struct wire_desc desc_##name = {#name, WIRE_##name, N_ELEMENTS(fields_##name),    \
                                                 fields_##name, sizeof(struct wire_##name)};
WIRE_ALL(DESC)

#define DESC_CASE(id, name)                                                                        \
    case WIRE_##name:                                                                              \
        return &desc_##name;

const struct wire_desc *wire_desc_of(uint64_t id)
{
    if (id >= WIRE_END)
        return nullptr;

    switch ((enum wire_id)id) {
        WIRE_ALL(DESC_CASE)
    case WIRE_END:
        break;
    }
    return nullptr;
}

const char *wire_name(enum wire_id id)
{
    const struct wire_desc *desc = wire_desc_of((uint64_t)id);
    return desc != nullptr ? desc->name : "unknown";
}

const char *wire_verdict_text(enum wire_verdict verdict)
{
    switch (verdict) {
    case WIRE_OK:
        return "ok";
    case WIRE_TRUNCATED:
        return "ends inside a value";
    case WIRE_TRAILING:
        return "bytes after the message";
    case WIRE_BAD_TYPE:
        return "a value of the wrong type";
    case WIRE_NOT_SHORTEST:
        return "an integer or length not in its shortest form";
    case WIRE_OVER_LIMIT:
        return "a value over its limit";
    case WIRE_BAD_UTF8:
        return "a string that is not UTF-8";
    case WIRE_UNKNOWN_ID:
        return "unknown message id";
    case WIRE_FIELD_COUNT:
        return "wrong number of fields";
    }
    MUST_NOT_REACH("a wire verdict");
}

static bool next_item(const struct blobs *blobs, size_t *cursor, struct span *ret_blob)
{
    if (*cursor >= blobs->n)
        return false;
    *ret_blob = blobs->items[(*cursor)++];
    return true;
}

struct blobs blobs_stored(struct span raw, uint64_t n)
{
    struct reader reader = reader_of(raw);
    uint64_t found = 0;

    for (; reader.verdict == WIRE_OK && reader.at < reader.end; found++)
        (void)reader_bin(&reader, SIZE_MAX);
    if (reader.verdict != WIRE_OK || found != n || n > UINT32_MAX)
        return (struct blobs){0};
    return (struct blobs){.n = (uint32_t)n, .raw = raw};
}

bool blobs_next(const struct blobs *blobs, size_t *cursor, struct span *ret_blob)
{
    if (blobs->items != nullptr)
        return next_item(blobs, cursor, ret_blob);

    MUST(*cursor <= blobs->raw.size);
    if (*cursor == blobs->raw.size)
        return false;

    struct span rest = span_of(blobs->raw.data + *cursor, blobs->raw.size - *cursor);
    struct reader reader = quick_reader(rest);
    struct span blob = quick_read_bin(&reader, SIZE_MAX);
    /* The decoder, or blobs_stored, has walked these bytes before. */
    MUST(reader.verdict == WIRE_OK);
    quick_read_ahead(&reader);
    *cursor += (size_t)(reader.at - rest.data);
    *ret_blob = blob;
    return true;
}
