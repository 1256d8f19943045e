/*
 * etcd_json - any message of etcd.proto as JSON, in the form of etcd's JSON gateway.
 *
 * Integers are strings, bytes are base64, and a member with an empty value is left out. On input a
 * member may also be spelt in camelCase, integers and enums may be numbers, null is the same as
 * absent, and unknown members are ignored.
 */
#ifndef APM2_ETCD_JSON_H
#define APM2_ETCD_JSON_H

#include <jansson.h>

#include "services/gateway/etcd/message/etcd_message.h"

/* The objects of a body that holds several, one after the other: a new array, empty on an error. */
json_t *etcd_json_split(struct etcd_arena *arena, struct span body, size_t n_max);
/* `object` may be nullptr. The message borrows nothing from it. nullptr: the arena has the error.
 */
void *etcd_json_read(struct etcd_arena *arena, const ProtobufCMessageDescriptor *type,
                     const json_t *object);

/* Look at the buffer's `overflow` afterwards. */
void etcd_json_write(struct buf *text, const ProtobufCMessage *message);
/* The whole body of an error. Within a stream, etcd gives it another form. */
void etcd_json_write_error(struct buf *text, const struct etcd_error *error, bool is_in_stream);

#endif
