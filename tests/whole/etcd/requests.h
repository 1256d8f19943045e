/*
 * requests - valid random requests of the key-value service.
 *
 * A few busy keys begin with "k/", many quiet ones with "m/", and those of locks with "l/".
 */
#ifndef APM2_WHOLE_ETCD_REQUESTS_H
#define APM2_WHOLE_ETCD_REQUESTS_H

#include "tests/whole/etcd/client.h"

struct key_range {
    ProtobufCBinaryData key, end;
};

struct key_range draw_busy_range(void);
/* Selects some of the busy keys, or the quiet ones, or all keys. */
struct key_range draw_key_range(void);
/* A recent revision, or one next to the compacted one, or now and then a future one. */
int64_t draw_revision(const struct etcd_client *client);

/* Its value is unique, and has at least `size` bytes. */
Etcd__PutRequest *put_of(const char *key, uint32_t size);
Etcd__DeleteRequest *delete_of(ProtobufCBinaryData key);

Etcd__RequestOp *put_op(const char *key, int64_t lease);
Etcd__RequestOp *get_op(const char *key);
/* Enters the lock as Go's Mutex does. The second operation of each branch gets the oldest key. */
Etcd__TxnRequest *recipe_of(const char *lock, const char *key, int64_t lease);

Etcd__RangeRequest *draw_range(const struct etcd_client *client);
/* A range, or a put, delete or transaction of busy keys. */
const void *draw_request(const struct etcd_client *client);

#endif
