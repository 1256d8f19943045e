/*
 * etcd_fullness - when a caller's store counts as full.
 *
 * Pure. Every gateway gets the same facts from the validators, so all raise the alarm, and not only
 * the one that has refused a write. A store is full if the largest request no longer fits. A small
 * quota never has room for that request, so the store must also be nearly used up.
 */
#ifndef APM2_ETCD_FULLNESS_H
#define APM2_ETCD_FULLNESS_H

#include <stdint.h>

#define ETCD_FULL_KEYS 128u
#define ETCD_FULL_BYTES (UINT64_C(1536) * 1024)
/* At most this fraction of what is used may be left. */
#define ETCD_FULL_FRACTION 32u

struct etcd_amount {
    uint64_t n_keys, n_bytes;
};

/* False: the store is not full, however much is used. */
static inline bool etcd_room_is_low(struct etcd_amount left)
{
    return left.n_keys < ETCD_FULL_KEYS || left.n_bytes < ETCD_FULL_BYTES;
}

static inline bool etcd_store_is_full(struct etcd_amount used, struct etcd_amount left)
{
    return (left.n_keys < ETCD_FULL_KEYS && left.n_keys <= used.n_keys / ETCD_FULL_FRACTION) ||
           (left.n_bytes < ETCD_FULL_BYTES && left.n_bytes <= used.n_bytes / ETCD_FULL_FRACTION);
}

#endif
