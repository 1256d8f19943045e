/*
 * messages - builds, compares and prints the messages of etcd's API. None of them is ever freed.
 */
#ifndef APM2_WHOLE_ETCD_MESSAGES_H
#define APM2_WHOLE_ETCD_MESSAGES_H

#include <inttypes.h>

#include "common/platform/os/mem.h"
#include "services/gateway/etcd/message/etcd.pb-c.h"
#include "tests/oracle/model/model.h"
#include "tests/whole/system/trace.h"

/* The name is that of the generated code, such as range_request. */
#define TYPE_OF(name) (&etcd__##name##__descriptor)
#define NEW_MESSAGE(name) message_new(TYPE_OF(name))

/* Appends to the array `field`, whose length is `n_field`. The item is evaluated first. */
#define PUSH(owner, field, item)                                                                   \
    do {                                                                                           \
        typeof(*(owner)->field) pushed = (item);                                                   \
        (owner)->field = (typeof((owner)->field))array_grow((void *)(owner)->field,                \
                                                            (owner)->n_##field, sizeof(pushed));   \
        (owner)->field[(owner)->n_##field++] = pushed;                                             \
    } while (0)

/* Makes room for one more item in an array that only this function has allocated. */
void *array_grow(void *array, size_t n, size_t item_size);

void *message_new(const ProtobufCMessageDescriptor *type);
/* Either may be nullptr. Of headers, only the revisions count. */
bool message_eq(const void *a, const void *b);
/* Leaves out empty fields, and shortens long ones. */
struct phrase message_text(const void *message);
/* The revision in the header of any response, or 0. */
int64_t message_revision(const void *response);

/* A copy. */
ProtobufCBinaryData bytes_of(const char *text);

static inline struct span span_of_bytes(ProtobufCBinaryData bytes)
{
    return span_of(bytes.data, bytes.len);
}

static inline int bytes_order(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
    return span_order(span_of_bytes(a), span_of_bytes(b));
}

#endif
