#include "services/gateway/etcd/message/etcd_json.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/platform/json/json_read.h"

constexpr unsigned TREE_BYTES_MAX = 16u * 1024u * 1024u;

/* Of one item of a repeated field. */
static size_t size_of(const ProtobufCFieldDescriptor *field)
{
    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return sizeof(ProtobufCBinaryData);
    return field->type == PROTOBUF_C_TYPE_ENUM ? sizeof(int) : sizeof(void *);
}

/* ---- reading ---- */

json_t *etcd_json_split(struct etcd_arena *arena, struct span body, size_t n_max)
{
    json_t *messages = json_array();
    json_error_t error;

    while (body.size > 0 && isspace(body.data[body.size - 1]))
        body.size--;
    if (json_cost(body) > TREE_BYTES_MAX)
        etcd_arena_fail(arena, ETCD_TOO_MANY_OPS);
    for (size_t at = 0; etcd_arena_is_good(arena) && at < body.size; at += (size_t)error.position) {
        json_t *message = json_loadb((const char *)body.data + at, body.size - at,
                                     JSON_DISABLE_EOF_CHECK, &error);
        if (!json_is_object(message))
            (void)etcd_error_explain(&arena->error, ETCD_MALFORMED,
                                     "the body must be JSON objects, one after the other");
        else if (json_array_size(messages) == n_max)
            (void)etcd_error_explain(&arena->error, ETCD_UNIMPLEMENTED,
                                     "one request can carry at most %zu messages", n_max);
        (void)json_array_append_new(messages, message);
    }
    if (!etcd_arena_is_good(arena))
        (void)json_array_clear(messages);
    return messages;
}

struct reading {
    struct etcd_arena *arena;
    unsigned depth;
    size_t n_fields;
};

static const json_t *find(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    char camel[32];
    size_t size = 0;

    if (value == nullptr && strchr(name, '_') != nullptr) {
        MUST(strlen(name) < sizeof(camel));
        for (const char *at = name; *at != 0; at++)
            if (*at != '_')
                camel[size++] = (char)(at > name && at[-1] == '_' ? *at - 'a' + 'A' : *at);
        value = json_object_getn(object, camel, size);
    }
    return json_is_null(value) ? nullptr : value;
}

static bool read_bytes(struct etcd_arena *arena, const json_t *value, ProtobufCBinaryData *out)
{
    size_t length = json_string_length(value);

    out->data = etcd_arena_new(arena, length / 4 * 3 + 1, 1);
    return json_is_string(value) &&
           sodium_base642bin(out->data, length / 4 * 3, json_string_value(value), length, "\r\n",
                             &out->len, nullptr, sodium_base64_VARIANT_ORIGINAL) == 0;
}

static bool read_number(const json_t *value, int64_t *out)
{
    const char *text = json_string_value(value);

    *out = json_integer_value(value);
    if (text == nullptr)
        return json_is_integer(value);
    const char *digits = text + (text[0] == '-');
    errno = 0;
    *out = strtoll(text, nullptr, 10);
    return errno == 0 && digits[0] != 0 && digits[strspn(digits, "0123456789")] == 0;
}

/* Returns what was expected. nullptr: the value is one of the choices. */
static const char *read_choice(struct etcd_arena *arena, const ProtobufCEnumDescriptor *choices,
                               const json_t *value, int *out)
{
    char expected[80] = "one of";

    for (unsigned i = 0; i < choices->n_values; i++) {
        const ProtobufCEnumValue *choice = &choices->values[i];
        size_t size = strlen(expected);
        *out = choice->value;
        if (json_is_string(value)
                ? strcmp(json_string_value(value), choice->name) == 0
                : json_is_integer(value) && json_integer_value(value) == choice->value)
            return nullptr;
        (void)snprintf(expected + size, sizeof(expected) - size, " %s", choice->name);
    }
    return etcd_arena_text(arena, expected);
}

static void *read_message(struct reading *reading, const ProtobufCMessageDescriptor *type,
                          const json_t *object);

/* As read_choice. */
static const char *read_value(struct reading *reading, const ProtobufCFieldDescriptor *field,
                              const json_t *value, void *out)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        *(void **)out = read_message(reading, field->descriptor, value);
        return json_is_object(value) ? nullptr : "an object";
    }
    if (field->type == PROTOBUF_C_TYPE_BOOL) {
        *(protobuf_c_boolean *)out = json_is_true(value);
        return json_is_boolean(value) ? nullptr : "true or false";
    }
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        if (!json_is_string(value))
            return "a string";
        *(char **)out = etcd_arena_text(reading->arena, json_string_value(value));
        return nullptr;
    }
    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return read_bytes(reading->arena, value, out) ? nullptr
                                                      : "a string of base64, with padding";
    if (field->type == PROTOBUF_C_TYPE_ENUM)
        return read_choice(reading->arena, field->descriptor, value, out);
    return read_number(value, out) ? nullptr : "an integer of 64 bits, or a string of one";
}

static const char *read_list(struct reading *reading, const ProtobufCFieldDescriptor *field,
                             const json_t *list, char *message)
{
    size_t n = json_array_size(list);
    char *items = etcd_arena_new(reading->arena, n, size_of(field));
    const char *expected = json_is_array(list) ? nullptr : "an array";

    memcpy(message + field->quantifier_offset, &n, sizeof(n));
    memcpy(message + field->offset, (const void *)&items, sizeof(items));
    for (size_t i = 0; i < n && expected == nullptr; i++)
        expected = read_value(reading, field, json_array_get(list, i), items + i * size_of(field));
    return expected;
}

static void *read_message(struct reading *reading, const ProtobufCMessageDescriptor *type,
                          const json_t *object)
{
    char *message = etcd_message_new(reading->arena, type);

    reading->depth++;
    for (unsigned i = 0; i < type->n_fields && etcd_arena_is_good(reading->arena); i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        const json_t *value = find(object, field->name);
        const char *expected = nullptr;
        if (value == nullptr)
            continue;
        reading->n_fields += 1 + json_array_size(value);
        if (reading->depth > ETCD_DEPTH_MAX || reading->n_fields > ETCD_FIELDS_MAX)
            etcd_arena_fail(reading->arena, ETCD_TOO_MANY_OPS);
        else if (field->label == PROTOBUF_C_LABEL_REPEATED)
            expected = read_list(reading, field, value, message);
        else
            expected = read_value(reading, field, value, message + field->offset);
        if (expected != nullptr)
            (void)ETCD_ARENA_EXPLAIN(reading->arena, ETCD_MALFORMED, "\"%s\" must be %s",
                                     field->name, expected);
    }
    reading->depth--;
    return message;
}

void *etcd_json_read(struct etcd_arena *arena, const ProtobufCMessageDescriptor *type,
                     const json_t *object)
{
    void *message = read_message(&(struct reading){.arena = arena}, type, object);

    if (etcd_arena_is_good(arena) &&
        protobuf_c_message_get_packed_size(message) > ETCD_REQUEST_BYTES_MAX)
        etcd_arena_fail(arena, ETCD_TOO_LARGE);
    return etcd_arena_is_good(arena) ? message : nullptr;
}

/* ---- writing ---- */

static void write_bytes(struct buf *text, const ProtobufCBinaryData *bytes)
{
    size_t size = sodium_base64_encoded_len(bytes->len, sodium_base64_VARIANT_ORIGINAL);

    buf_char(text, '"');
    char *room = (char *)buf_reserve(text, size);
    if (room == nullptr) {
        text->overflow = true;
        return;
    }
    (void)sodium_bin2base64(room, size, bytes->data, bytes->len, sodium_base64_VARIANT_ORIGINAL);
    buf_grow(text, size - 1);
    buf_char(text, '"');
}

static void write_value(struct buf *text, const ProtobufCFieldDescriptor *field, const void *value)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        etcd_json_write(text, *(const ProtobufCMessage *const *)value);
    else if (field->type == PROTOBUF_C_TYPE_BYTES)
        write_bytes(text, value);
    else if (field->type == PROTOBUF_C_TYPE_STRING)
        buf_json_string(text, log_text(*(const char *const *)value));
    else if (field->type == PROTOBUF_C_TYPE_BOOL)
        buf_text(text, "true");
    else if (field->type == PROTOBUF_C_TYPE_ENUM)
        buf_printf(
            text, "\"%s\"",
            protobuf_c_enum_descriptor_get_value(field->descriptor, *(const int *)value)->name);
    else if (field->type == PROTOBUF_C_TYPE_UINT64)
        buf_printf(text, "\"%" PRIu64 "\"", *(const uint64_t *)value);
    else
        buf_printf(text, "\"%" PRId64 "\"", *(const int64_t *)value);
}

/* An empty list of URLs is shown, because clients index it without a look. */
static bool is_shown(const ProtobufCFieldDescriptor *field, const void *value,
                     const void *quantifier)
{
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        return *(const size_t *)quantifier > 0 || strstr(field->name, "URLs") != nullptr;
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
        return *(const uint32_t *)quantifier == field->id;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return *(const void *const *)value != nullptr;
    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return ((const ProtobufCBinaryData *)value)->len > 0;
    if (field->type == PROTOBUF_C_TYPE_STRING)
        return **(const char *const *)value != 0;
    if (field->type == PROTOBUF_C_TYPE_BOOL || field->type == PROTOBUF_C_TYPE_ENUM)
        return *(const int *)value != 0;
    return *(const int64_t *)value != 0;
}

static void write_list(struct buf *text, const ProtobufCFieldDescriptor *field, const char *items,
                       size_t n)
{
    buf_char(text, '[');
    for (size_t i = 0; i < n && !text->overflow; i++) {
        buf_text(text, i > 0 ? "," : "");
        write_value(text, field, items + i * size_of(field));
    }
    buf_char(text, ']');
}

void etcd_json_write(struct buf *text, const ProtobufCMessage *message)
{
    const char *opening = "\"";

    buf_char(text, '{');
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const void *value = (const char *)message + field->offset;
        const void *quantifier = (const char *)message + field->quantifier_offset;
        if (!is_shown(field, value, quantifier))
            continue;
        buf_text(text, opening);
        buf_text(text, field->name);
        buf_text(text, "\":");
        opening = ",\"";
        if (field->label == PROTOBUF_C_LABEL_REPEATED)
            write_list(text, field, *(const char *const *)value, *(const size_t *)quantifier);
        else
            write_value(text, field, value);
    }
    buf_char(text, '}');
}

void etcd_json_write_error(struct buf *text, const struct etcd_error *error, bool is_in_stream)
{
    const struct etcd_error_row *row = etcd_error_row(error->kind);
    const struct etcd_error_text message = etcd_error_text(error);

    buf_text(text, "{\"error\":");
    if (!is_in_stream)
        buf_json_string(text, log_text(message.text));
    buf_text(text, is_in_stream ? "{\"message\":" : ",\"message\":");
    buf_json_string(text, log_text(message.text));
    if (is_in_stream)
        buf_printf(text, ",\"grpc_code\":%u,\"http_code\":%u", row->code, row->status);
    else
        buf_printf(text, ",\"code\":%u", row->code);
    if (message.hint[0] != 0) {
        buf_text(text, ",\"hint\":");
        buf_json_string(text, log_text(message.hint));
    }
    buf_text(text, is_in_stream ? "}}" : "}");
}
