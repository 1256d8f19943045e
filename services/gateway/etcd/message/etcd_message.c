#include "services/gateway/etcd/message/etcd_message.h"

#include <string.h>

#include "common/pure/etcd/etcd_name.h"

void *etcd_message_new(struct etcd_arena *arena, const ProtobufCMessageDescriptor *type)
{
    void *message = etcd_arena_new(arena, 1, type->sizeof_message);

    protobuf_c_message_init(type, message);
    return message;
}

/* ---- unpacking ---- */

static bool take_varint(struct span *rest, uint64_t *ret_number)
{
    *ret_number = 0;
    for (unsigned shift = 0; shift < 64 && rest->size > 0; shift += 7) {
        uint8_t byte = rest->data[0];
        *rest = span_of(rest->data + 1, rest->size - 1);
        *ret_number |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return true;
    }
    return false;
}

/* The content is empty for a varint. */
static bool take_field(struct span *rest, unsigned *ret_number, struct span *ret_content)
{
    uint64_t tag, size = 0, ignored;

    if (!take_varint(rest, &tag) || tag > UINT32_MAX)
        return false;
    unsigned type = tag & 7;
    if (type == PROTOBUF_C_WIRE_TYPE_64BIT || type == PROTOBUF_C_WIRE_TYPE_32BIT)
        size = type == PROTOBUF_C_WIRE_TYPE_64BIT ? 8 : 4;
    else if (type > PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED ||
             !take_varint(rest, type == PROTOBUF_C_WIRE_TYPE_VARINT ? &ignored : &size))
        return false;
    if (size > rest->size)
        return false;
    *ret_number = (unsigned)(tag >> 3);
    *ret_content = span_of(rest->data, size);
    *rest = span_of(rest->data + size, rest->size - size);
    return true;
}

/* protobuf-c recurses and allocates without a limit, so the shape is checked before it runs. */
static enum etcd_error_kind check_shape(const ProtobufCMessageDescriptor *type, struct span rest,
                                        unsigned depth, size_t *n_fields)
{
    enum etcd_error_kind kind = depth > ETCD_DEPTH_MAX ? ETCD_TOO_MANY_OPS : ETCD_OK;

    while (kind == ETCD_OK && rest.size > 0) {
        struct span content;
        unsigned number;
        if (!take_field(&rest, &number, &content))
            return ETCD_MALFORMED;
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(type, number);
        *n_fields +=
            1 + (field != nullptr && field->type == PROTOBUF_C_TYPE_ENUM ? content.size : 0);
        if (*n_fields > ETCD_FIELDS_MAX)
            return ETCD_TOO_MANY_OPS;
        if (field != nullptr && field->type == PROTOBUF_C_TYPE_MESSAGE)
            kind = check_shape(field->descriptor, content, depth + 1, n_fields);
    }
    return kind;
}

/* Merging a field that is given many times would otherwise take quadratic memory. */
static void *allocate(void *state, size_t size)
{
    struct etcd_arena *arena = state;

    return arena->n_bytes + size <= (size_t)3 * ETCD_REQUEST_BYTES_MAX
               ? etcd_arena_new(arena, size, 1)
               : nullptr;
}

static void keep(void *arena, void *memory)
{
    (void)arena, (void)memory;
}

void *etcd_message_unpack(struct etcd_arena *arena, const ProtobufCMessageDescriptor *type,
                          struct span bytes)
{
    ProtobufCAllocator allocator = {allocate, keep, arena};
    size_t n_fields = 0;
    enum etcd_error_kind kind = bytes.size > ETCD_REQUEST_BYTES_MAX
                                    ? ETCD_TOO_LARGE
                                    : check_shape(type, bytes, 0, &n_fields);
    void *message = kind == ETCD_OK
                        ? protobuf_c_message_unpack(type, &allocator, bytes.size, bytes.data)
                        : nullptr;

    if (kind != ETCD_OK && kind != ETCD_MALFORMED)
        etcd_arena_fail(arena, kind);
    else if (message == nullptr)
        (void)ETCD_ARENA_EXPLAIN(arena, ETCD_MALFORMED,
                                 "the message is not valid protobuf for this method");
    return message;
}

/* ---- parts of answers ---- */

void etcd_header_set_revision(Etcd__ResponseHeader *header, uint64_t revision)
{
    header->shown_case = revision != ETCD_NO_REVISION ? ETCD__RESPONSE_HEADER__SHOWN_REVISION
                                                      : ETCD__RESPONSE_HEADER__SHOWN__NOT_SET;
    header->revision = (int64_t)revision;
}

ProtobufCBinaryData etcd_message_key(struct etcd_arena *arena, const struct key_form *form,
                                     const char *name)
{
    const size_t prefix_size = strlen(form->prefix), n_kept = form->has_prefix ? prefix_size : 0;
    const char *plain = name + prefix_size;
    size_t size = strcspn(plain, "!~");
    UNCLEARED uint8_t key[EVENT_RESOURCE_MAX + ETCD_NAME_MAX];

    if (plain[size] == 0)
        return etcd_bytes(plain - n_kept, n_kept + size);
    memcpy(key, name, n_kept);
    size = n_kept + etcd_name_to_key(form->prefix, name, key + n_kept);
    return etcd_bytes(etcd_arena_copy(arena, key, size), size);
}

Etcd__KeyValue etcd_message_kv(struct etcd_arena *arena, const struct key_form *form,
                               const struct apm2_object *object)
{
    Etcd__KeyValue kv = ETCD__KEY_VALUE__INIT;

    kv.key = etcd_message_key(arena, form, object->name);
    kv.create_revision = (int64_t)object->created_revision;
    kv.mod_revision = (int64_t)object->revision;
    kv.version = (int64_t)object->n_changes;
    kv.value = etcd_bytes(object->value, object->value_size);
    kv.lease = object->lease != nullptr ? etcd_name_to_lease(form->lease_prefix, object->lease) : 0;
    return kv;
}
