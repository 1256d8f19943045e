/*
 * guest - the rights of the caller that shares the keys of the main one.
 */
#ifndef APM2_WHOLE_ETCD_GUEST_H
#define APM2_WHOLE_ETCD_GUEST_H

#include "tests/whole/etcd/keyspace.h"

/* Beginnings of keys. They are neighbours, so one range can need both rights. */
#define GUEST_WRITES "k/a"
#define GUEST_READS "k/b"

bool guest_may_read(ProtobufCBinaryData key, ProtobufCBinaryData end);
/* For any request of the key-value service. */
bool guest_may_ask(const void *request);

#endif
