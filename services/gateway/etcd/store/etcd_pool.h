/*
 * etcd_pool - the values of all mirrors of a gateway, and the memory that they take together.
 *
 * No I/O. Callers whose prefixes overlap each have a store, but a value that several stores hold is
 * kept and counted once. Every function accepts a nullptr pool, for a store that shares nothing.
 */
#ifndef APM2_ETCD_POOL_H
#define APM2_ETCD_POOL_H

#include "common/platform/os/hash_table.h"
#include "services/libapm2/apm2_objects.h"

/* What the allocator adds to a block. */
#define ETCD_BLOCK_OVERHEAD 16u

struct etcd_value {
    struct hash_link link; /* the high half of its key is a hash, and the low half is the size */
    uint32_t n_references;
    uint32_t n_present; /* references by the newest version of a key */
    char bytes[];
};

/* Zeroed, it is empty. It holds no memory once all values are released. */
struct etcd_pool {
    struct hash_table values;
    /* The stores add their keys and versions to these two. */
    size_t n_bytes;
    size_t n_present_bytes; /* the part that no trimming of history frees */
};

static inline uint32_t etcd_value_size(const struct etcd_value *value)
{
    return (uint32_t)value->link.key;
}

/* Returns a reference to a copy of the object's value. */
struct etcd_value *etcd_pool_take(struct etcd_pool *pool, const struct apm2_object *object);

/* These three accept a nullptr value. */
void etcd_pool_release(struct etcd_pool *pool, struct etcd_value *value);
void etcd_pool_mark(struct etcd_pool *pool, struct etcd_value *value, bool is_present);
size_t etcd_value_bytes(const struct etcd_value *value);

#endif
