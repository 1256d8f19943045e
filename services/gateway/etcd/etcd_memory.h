/*
 * etcd_memory - what the etcd API remembers of one caller between requests.
 *
 * All of it may be lost or out of date, so another gateway can take over at any time.
 */
#ifndef APM2_GATEWAY_ETCD_MEMORY_H
#define APM2_GATEWAY_ETCD_MEMORY_H

#include "services/gateway/etcd/etcd.h"
#include "services/gateway/etcd/etcd_large_writes.h"
#include "services/gateway/server/caller.h"
#include "services/libapm2/base/list.h"
#include "services/gateway/etcd/etcd_mirror.h"

struct etcd_memory {
    /* The newest that was seen. Answers about leases carry it, as etcd's carry their member's. */
    uint64_t revision;
    uint32_t n_large;        /* requests under way that may read much */
    size_t n_replayed_bytes; /* in the stores of feeds that read the ledger */
    uint32_t n_on_ledger;    /* such feeds */
    struct etcd_large_writes large_writes;
    struct etcd_mirror mirror;
    struct etcd_lease *leases; /* see etcd_grant.c */
    struct list withdrawals;   /* of waiters for a lock that have hung up */
};

static inline struct etcd_memory *etcd_memory_of(struct caller *caller)
{
    return caller_state(caller, &etcd_api);
}

static inline void etcd_memory_see(struct etcd_memory *memory, uint64_t revision)
{
    memory->revision = revision > memory->revision ? revision : memory->revision;
}

#endif
