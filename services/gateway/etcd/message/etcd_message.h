/*
 * etcd_message - the messages of etcd.proto, which are the one model behind gRPC and JSON.
 *
 * No I/O. A message lives in an arena or on the stack, and borrows whatever it points to.
 */
#ifndef APM2_ETCD_MESSAGE_H
#define APM2_ETCD_MESSAGE_H

#include "services/gateway/etcd/message/etcd.pb-c.h"
#include "common/platform/os/buf.h"
#include "common/pure/etcd/etcd_limit.h"
#include "common/pure/etcd/key_space.h"
#include "services/libapm2/apm2_objects.h"
#include "services/gateway/etcd/message/etcd_arena.h"

/* No transaction within the limit of 128 operations is deeper, or has more fields. */
#define ETCD_DEPTH_MAX 260u
#define ETCD_FIELDS_MAX 8192u

void *etcd_message_new(struct etcd_arena *arena, const ProtobufCMessageDescriptor *type);
/* nullptr: the arena has the error. */
void *etcd_message_unpack(struct etcd_arena *arena, const ProtobufCMessageDescriptor *type,
                          struct span bytes);

static inline struct span etcd_span(ProtobufCBinaryData bytes)
{
    return bytes.len > 0 ? span_of(bytes.data, bytes.len) : span_of("", 0);
}

static inline ProtobufCBinaryData etcd_bytes(const void *bytes, size_t size)
{
    return (ProtobufCBinaryData){size, (uint8_t *)(uintptr_t)bytes};
}

#define ETCD_NO_REVISION UINT64_MAX
void etcd_header_set_revision(Etcd__ResponseHeader *header, uint64_t revision);

/* The key for which the name stands. It borrows from the name or from the arena. */
ProtobufCBinaryData etcd_message_key(struct etcd_arena *arena, const struct key_form *form,
                                     const char *name);
Etcd__KeyValue etcd_message_kv(struct etcd_arena *arena, const struct key_form *form,
                               const struct apm2_object *object);

#endif
