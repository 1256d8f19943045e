/* Walks any message by its descriptor. */
#include "tests/whole/etcd/messages.h"

#include <ctype.h>

#include "common/platform/os/buf.h"

constexpr unsigned BYTES_SHOWN = 24;
constexpr unsigned ITEMS_SHOWN = 8;

/* The values of one field. A field that is not repeated has exactly one. */
struct values {
    const uint8_t *first;
    size_t n, item_size;
};

void *array_grow(void *array, size_t n, size_t item_size)
{
    const bool is_full = (n & (n - 1)) == 0; /* its capacity is a power of two */

    return is_full ? mem_resize(array, (n > 0 ? 2 * n : 1) * item_size) : array;
}

void *message_new(const ProtobufCMessageDescriptor *type)
{
    void *message = mem_new(1, type->sizeof_message);

    protobuf_c_message_init(type, message);
    return message;
}

ProtobufCBinaryData bytes_of(const char *text)
{
    return (ProtobufCBinaryData){strlen(text), (uint8_t *)mem_strdup(text)};
}

static size_t size_of_item(ProtobufCType type)
{
    if (type == PROTOBUF_C_TYPE_BYTES)
        return sizeof(ProtobufCBinaryData);
    if (type == PROTOBUF_C_TYPE_MESSAGE || type == PROTOBUF_C_TYPE_STRING)
        return sizeof(void *);
    return type == PROTOBUF_C_TYPE_INT64 || type == PROTOBUF_C_TYPE_UINT64 ? sizeof(int64_t)
                                                                           : sizeof(int32_t);
}

static const void *pointer_at(const void *place)
{
    return *(const void *const *)place;
}

static struct values values_of(const void *message, const ProtobufCFieldDescriptor *field)
{
    struct values values = {(const uint8_t *)message + field->offset, 1, size_of_item(field->type)};

    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        values.first = pointer_at(values.first);
        memcpy(&values.n, (const uint8_t *)message + field->quantifier_offset, sizeof(values.n));
    }
    return values;
}

/* Of any value but a message. */
static struct span content_of(ProtobufCType type, const void *value)
{
    if (type == PROTOBUF_C_TYPE_BYTES)
        return span_of_bytes(*(const ProtobufCBinaryData *)value);
    return type == PROTOBUF_C_TYPE_STRING ? span_of_text(pointer_at(value))
                                          : span_of(value, size_of_item(type));
}

static const ProtobufCMessageDescriptor *type_of(const void *message)
{
    return ((const ProtobufCMessage *)message)->descriptor;
}

static bool counts(const ProtobufCMessageDescriptor *type, unsigned i)
{
    return type != TYPE_OF(response_header) || strcmp(type->fields[i].name, "revision") == 0;
}

int64_t message_revision(const void *response)
{
    const ProtobufCFieldDescriptor *first = &type_of(response)->fields[0];

    MUST(first->descriptor == TYPE_OF(response_header));
    const Etcd__ResponseHeader *header = pointer_at(values_of(response, first).first);
    return header != nullptr ? header->revision : 0;
}

static bool are_equal(ProtobufCType type, struct values a, struct values b)
{
    bool is_same = a.n == b.n;

    for (size_t at = 0; is_same && at < a.n * a.item_size; at += a.item_size)
        is_same = type == PROTOBUF_C_TYPE_MESSAGE
                      ? message_eq(pointer_at(a.first + at), pointer_at(b.first + at))
                      : span_eq(content_of(type, a.first + at), content_of(type, b.first + at));
    return is_same;
}

bool message_eq(const void *a, const void *b)
{
    if (a == nullptr || b == nullptr)
        return a == b;
    const ProtobufCMessageDescriptor *type = type_of(a);

    MUST(type == type_of(b));
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        if (counts(type, i) && !are_equal(field->type, values_of(a, field), values_of(b, field)))
            return false;
    }
    return true;
}

static void print_message(struct buf *text, const void *message);

static void print_bytes(struct buf *text, const char *name, struct span bytes)
{
    if (bytes.size > 0)
        buf_printf(text, " %s=", name);
    for (size_t i = 0; i < bytes.size && i < BYTES_SHOWN; i++)
        buf_printf(text, isgraph(bytes.data[i]) ? "%c" : "\\x%02x", bytes.data[i]);
    if (bytes.size > BYTES_SHOWN)
        buf_printf(text, "(%zu bytes)", bytes.size);
}

static void print_value(struct buf *text, const ProtobufCFieldDescriptor *field, const void *value)
{
    if (field->type == PROTOBUF_C_TYPE_BYTES || field->type == PROTOBUF_C_TYPE_STRING) {
        print_bytes(text, field->name, content_of(field->type, value));
    } else if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
        const int64_t number = size_of_item(field->type) == sizeof(int64_t)
                                   ? *(const int64_t *)value
                                   : *(const int32_t *)value;
        if (number != 0 || field->label == PROTOBUF_C_LABEL_REPEATED)
            buf_printf(text, " %s=%" PRId64, field->name, number);
    } else if (pointer_at(value) != nullptr) {
        buf_printf(text, " %s", field->name);
        print_message(text, pointer_at(value));
    }
}

static void print_message(struct buf *text, const void *message)
{
    const ProtobufCMessageDescriptor *type = type_of(message);

    buf_char(text, '{');
    for (unsigned i = 0; i < type->n_fields; i++) {
        const struct values values = values_of(message, &type->fields[i]);
        for (size_t k = 0; counts(type, i) && k < values.n && k < ITEMS_SHOWN; k++)
            print_value(text, &type->fields[i], values.first + k * values.item_size);
        if (values.n > ITEMS_SHOWN)
            buf_printf(text, " (%zu in all)", values.n);
    }
    buf_text(text, " }");
}

struct phrase message_text(const void *message)
{
    struct buf text = {.max = 64 * KIB};

    if (message == nullptr)
        return phrase("nothing");
    print_message(&text, message);
    const struct phrase result = phrase("%s%.980s", type_of(message)->short_name, buf_str(&text));
    buf_release(&text);
    return result;
}
