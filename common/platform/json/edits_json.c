#include "common/platform/json/edits_json.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"

#define NOT_A_LIST "must be a list of objects such as {\"name\": \"a\", \"value\": \"6869\"}"

static bool is_hex_member(struct span name)
{
    return span_eq(name, span_of("value", strlen("value"))) ||
           span_eq(name, span_of("lease_id", strlen("lease_id")));
}

static bool write_hex(const json_t *value, struct writer *writer)
{
    size_t size = json_string_length(value) / 2;
    uint8_t *bytes = mem_new(size + 1, 1);
    bool is_hex = json_is_string(value) && hex_decode(json_string_value(value), size, bytes);

    writer_bin(writer, span_of(bytes, size));
    free(bytes);
    return is_hex;
}

/* Only translates. The decoder judges the result, so both ways in have the same rules. */
static const char *write_edit(const json_t *edit, struct writer *writer)
{
    const char *name;
    json_t *value;

    if (!json_is_object(edit))
        return NOT_A_LIST;
    writer_map(writer, (uint32_t)json_object_size(edit));
    json_object_foreach((json_t *)(uintptr_t)edit, name, value)
    {
        writer_str(writer, span_of(name, strlen(name)));
        if (is_hex_member(span_of(name, strlen(name)))) {
            if (!write_hex(value, writer))
                return "value and lease_id must be hex digits, two for each byte";
        } else if (json_is_string(value)) {
            writer_str(writer, span_of(json_string_value(value), json_string_length(value)));
        } else if (json_is_integer(value)) {
            writer_i64(writer, json_integer_value(value));
        } else {
            return "the members of a change are strings and integers; a delete is \"delete\": 1";
        }
    }
    return nullptr;
}

/* The second encoding has the members in one order, so their order changes nothing that is signed.
 */
const char *edits_json_read(const json_t *list, uint64_t n_max, struct writer *writer)
{
    struct writer first = writer_of(mem_resize(nullptr, EVENT_BYTES_MAX), EVENT_BYTES_MAX);
    const char *flaw = json_is_array(list) ? nullptr : NOT_A_LIST;
    UNCLEARED struct object_edits edits;

    if (json_array_size(list) > 0)
        writer_array(&first, (uint32_t)json_array_size(list));
    for (size_t i = 0; i < json_array_size(list) && flaw == nullptr; i++)
        flaw = write_edit(json_array_get(list, i), &first);
    if (flaw == nullptr && !first.overflow)
        flaw = object_edits_decode(span_of(first.out, first.size), n_max, &edits);
    if (flaw == nullptr && !first.overflow)
        object_edits_write(&edits, writer);
    if (flaw == nullptr && (first.overflow || writer->overflow))
        flaw = "one event has at most 64 KiB; divide the changes among several events";
    free(first.out);
    return flaw;
}

static json_t *read_value(struct reader *reader)
{
    if (reader_peek(reader) == READER_BIN)
        return json_of_span_hex(reader_bin(reader, SIZE_MAX));
    if (reader_peek(reader) == READER_UINT)
        return json_integer((json_int_t)reader_u64(reader));

    const struct span text = reader_str(reader, SIZE_MAX);
    return json_stringn((const char *)text.data, text.size);
}

json_t *edits_json_of(struct span bytes)
{
    struct reader reader = reader_of(bytes);
    json_t *list = json_array();

    for (uint32_t n = reader_array(&reader, OBJECT_EDITS_MAX); n > 0; n--) {
        json_t *edit = json_object();
        for (uint32_t n_members = reader_map(&reader, UINT32_MAX); n_members > 0; n_members--) {
            const struct span name = reader_str(&reader, ID_BYTES_MAX);
            (void)json_object_setn_new(edit, (const char *)name.data, name.size,
                                       read_value(&reader));
        }
        (void)json_array_append_new(list, edit);
    }
    return list;
}
