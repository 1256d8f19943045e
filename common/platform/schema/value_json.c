#include "common/platform/schema/value_json.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"
#include "common/pure/schema/value.h"

/* More than any event holds, so that the limits that matter can be reported with their sizes. */
#define CONVERTED_BYTES_MAX (128u * KIB)

struct member {
    struct span name;
    const json_t *value;
};

static bool write_value(struct writer *writer, const json_t *json, uint32_t depth);

static int by_name(const void *a, const void *b)
{
    return value_compare(((const struct member *)a)->name, ((const struct member *)b)->name);
}

static bool write_object(struct writer *writer, const json_t *json, uint32_t depth)
{
    json_t *object = (json_t *)(uintptr_t)json;
    const size_t n = json_object_size(object);
    struct member *members = mem_new(n + 1, sizeof(*members));
    void *at = json_object_iter(object);
    bool fits = true;

    for (size_t i = 0; i < n; i++, at = json_object_iter_next(object, at))
        members[i] =
            (struct member){span_of(json_object_iter_key(at), json_object_iter_key_len(at)),
                            json_object_iter_value(at)};
    qsort(members, n, sizeof(*members), by_name);
    writer_map(writer, (uint32_t)n);
    for (size_t i = 0; i < n && fits; i++) {
        writer_str(writer, members[i].name);
        fits = write_value(writer, members[i].value, depth - 1);
    }
    free(members);
    return fits;
}

static bool write_array(struct writer *writer, const json_t *json, uint32_t depth)
{
    writer_array(writer, (uint32_t)json_array_size(json));
    for (size_t i = 0; i < json_array_size(json); i++)
        if (!write_value(writer, json_array_get(json, i), depth - 1))
            return false;
    return true;
}

/* False: too deep. */
static bool write_value(struct writer *writer, const json_t *json, uint32_t depth)
{
    if (depth == 0)
        return false;
    switch (json_typeof(json)) {
    case JSON_OBJECT:
        return write_object(writer, json, depth);
    case JSON_ARRAY:
        return write_array(writer, json, depth);
    case JSON_STRING:
        writer_str(writer, span_of(json_string_value(json), json_string_length(json)));
        break;
    case JSON_INTEGER:
        writer_i64(writer, json_integer_value(json));
        break;
    case JSON_REAL:
        value_write_number(writer, value_number_of(json_real_value(json)));
        break;
    case JSON_TRUE:
    case JSON_FALSE:
        writer_bool(writer, json_is_true(json));
        break;
    case JSON_NULL:
        writer_nil(writer);
        break;
    }
    return true;
}

static enum apm_err convert(const json_t *json, bool is_payload, struct buf *bytes,
                            struct error_detail *detail)
{
    uint8_t *out = mem_resize(nullptr, CONVERTED_BYTES_MAX);
    struct writer writer = writer_of(out, CONVERTED_BYTES_MAX);
    struct schema_fault fault;
    enum apm_err err = APM_OK;

    if (!write_value(&writer, json, VALUE_DOCUMENT_DEPTH_MAX))
        err = explain(detail, APM_ERR_TOO_LARGE, "is nested more than %u levels deep",
                      is_payload ? VALUE_DEPTH_MAX : VALUE_DOCUMENT_DEPTH_MAX);
    else if (is_payload && !writer.overflow && !value_check(span_of(out, writer.size), &fault))
        err = explain(detail, APM_ERR_TOO_LARGE, "%s", schema_fault_text(&fault).text);
    else if (writer.overflow || !buf_append(bytes, out, writer.size))
        err = explain(detail, APM_ERR_TOO_LARGE, "takes more than %zu bytes",
                      is_payload && bytes->max > VALUE_BYTES_MAX ? VALUE_BYTES_MAX : bytes->max);
    free(out);
    return err;
}

enum apm_err value_of_json(const json_t *json, struct buf *ret_bytes,
                           struct error_detail *ret_detail)
{
    return convert(json, true, ret_bytes, ret_detail);
}

enum apm_err value_of_json_document(const json_t *json, struct buf *ret_bytes,
                                    struct error_detail *ret_detail)
{
    return convert(json, false, ret_bytes, ret_detail);
}

/* jansson cannot parse U+0000 in a name, so one such payload would make a whole list unreadable. It
 * is shown as U+2400. A name that is then taken gets the member's position too. */
static void add_member(json_t *object, struct span name, json_t *value)
{
    struct buf shown;

    buf_init(&shown, 4 * VALUE_BYTES_MAX + 3 * name.size);
    for (size_t i = 0; i < name.size; i++)
        (void)(name.data[i] == 0 ? buf_text(&shown, "\xe2\x90\x80")
                                 : buf_char(&shown, (char)name.data[i]));
    while (json_object_get(object, buf_str(&shown)) != nullptr)
        (void)buf_printf(&shown, "#%zu", json_object_size(object));
    MUST(json_object_set_new_nocheck(object, buf_str(&shown), value) == 0);
    buf_release(&shown);
}

/* The value is known to be canonical. */
static json_t *read_value(struct reader *reader)
{
    const enum reader_type kind = reader_peek(reader);

    if (kind == READER_MAP) {
        json_t *object = json_object();
        for (uint32_t n = reader_map(reader, UINT32_MAX); n > 0; n--) {
            const struct span name = reader_str(reader, SIZE_MAX);
            add_member(object, name, read_value(reader));
        }
        return object;
    }
    if (kind == READER_ARRAY) {
        json_t *array = json_array();
        for (uint32_t n = reader_array(reader, UINT32_MAX); n > 0; n--)
            MUST(json_array_append_new(array, read_value(reader)) == 0);
        return array;
    }
    if (kind == READER_STR) {
        const struct span text = reader_str(reader, SIZE_MAX);
        return json_stringn_nocheck((const char *)text.data, text.size);
    }
    if (kind == READER_BOOL)
        return json_boolean(reader_bool(reader));
    if (kind == READER_NIL) {
        reader_skip(reader, 1);
        return json_null();
    }
    const struct value_number number = value_read_number(reader);
    return number.is_real ? json_real(number.real) : json_integer(number.whole);
}

json_t *json_of_value(struct span bytes)
{
    struct reader reader = reader_of(bytes);

    return value_check_document(bytes, nullptr) ? read_value(&reader) : nullptr;
}

const char *value_json_word(const json_t *json)
{
    const char *text = json_string_value(json);

    return text != nullptr && strlen(text) == json_string_length(json) ? text : nullptr;
}
