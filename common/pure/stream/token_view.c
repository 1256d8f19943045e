#include "common/pure/stream/token_view.h"

#include "common/pure/base/must.h"

/* An item begins with its message's id and its position. A stream_change also names a record. */
constexpr unsigned POSITION_FIELD = 1;
constexpr unsigned CHANGE_SEQ_FIELD = 5;

bool token_view_applies(const struct eras *eras)
{
    const uint64_t offset = eras->list[eras->n - 1].offset;

    return offset > 0 && offset < ERAS_FAR;
}

bool token_view_has_made(const struct eras *eras, uint64_t next)
{
    return token_view_applies(eras) && next >= eras->list[eras->list[0].offset == 0].offset;
}

uint64_t token_view_number(const struct eras *eras, uint64_t seq)
{
    return eras_offset_of(eras, seq) + seq;
}

size_t token_view_renumber(const struct eras *eras, enum stream_kind kind, uint8_t *item,
                           size_t size)
{
    const uint32_t last = kind == STREAM_CHANGES ? CHANGE_SEQ_FIELD : POSITION_FIELD;
    uint8_t head[64];
    struct reader reader = reader_of(span_of(item, size));
    struct writer writer = writer_of(head, sizeof(head));

    writer_array(&writer, reader_array(&reader, UINT32_MAX));
    for (uint32_t i = 0; i <= last; i++) {
        const uint64_t value = reader_u64(&reader);
        writer_u64(&writer,
                   i == POSITION_FIELD || i == last ? token_view_number(eras, value) : value);
    }
    MUST(reader.verdict == WIRE_OK && !writer.overflow);
    const size_t n_rest = (size_t)(reader.end - reader.at);
    memmove(item + writer.size, item + size - n_rest, n_rest);
    memcpy(item, head, writer.size);
    return writer.size + n_rest;
}
