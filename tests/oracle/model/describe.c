/* Events as text, for the reports of differences. */
#include <ctype.h>
#include <inttypes.h>

#include "common/platform/os/buf.h"
#include "tests/oracle/model/model.h"

const char *model_shorten(struct span bytes)
{
    struct buf out;
    bool is_text = true;

    buf_init(&out, KIB);
    for (size_t i = 0; i < bytes.size; i++)
        is_text &= isprint(bytes.data[i]) != 0;
    if (is_text && bytes.size <= 48) {
        buf_printf(&out, "\"%.*s\"", SPAN_ARGS(bytes));
    } else if (is_text) {
        buf_printf(&out, "\"%.16s\"(%zu bytes)", bytes.data, bytes.size);
    } else if (bytes.size < 32) {
        buf_hex(&out, bytes);
    } else {
        buf_hex(&out, span_of(bytes.data, 2));
        buf_printf(&out, "..%02x", bytes.data[bytes.size - 1]);
    }
    return buf_str(&out);
}

static void describe_value(struct reader *reader, struct buf *out)
{
    const enum reader_type type = reader_peek(reader);
    const bool is_map = type == READER_MAP;

    if (type == READER_UINT) {
        buf_printf(out, "%" PRIu64, reader_u64(reader));
    } else if (type == READER_STR || type == READER_BIN) {
        buf_text(out,
                 model_shorten((type == READER_STR ? reader_str : reader_bin)(reader, SIZE_MAX)));
    } else if (is_map || type == READER_ARRAY) {
        buf_char(out, is_map ? '{' : '[');
        for (uint32_t n = (is_map ? reader_map : reader_array)(reader, OBJECT_EDITS_MAX); n > 0;
             n--) {
            const struct span name = is_map ? reader_str(reader, SIZE_MAX) : NO_NAME;
            buf_printf(out, "%.*s%s", SPAN_ARGS(name), is_map ? "=" : "");
            describe_value(reader, out);
            buf_text(out, n > 1 ? " " : "");
        }
        buf_char(out, is_map ? '}' : ']');
    } else {
        reader_skip(reader, 1);
        buf_char(out, '?');
    }
}

const char *model_describe(struct span type, struct span payload)
{
    struct reader reader = reader_of(payload);
    struct buf out;

    buf_init(&out, 800);
    buf_printf(&out, "%.*s ", SPAN_ARGS(type));
    describe_value(&reader, &out);
    return buf_str(&out);
}
