/*
 * etcd_entry - recognises a transaction that enters the queue of a lock or an election.
 *
 * Pure. etcd's recipe creates the key NAME/LEASE on that lease, unless the key exists. If it does,
 * the client takes it for its own, from an earlier attempt. So whoever else has created the key
 * decides when that client holds the lock, and when it loses it.
 */
#ifndef APM2_ETCD_ENTRY_H
#define APM2_ETCD_ENTRY_H

#include "services/gateway/etcd/plan/etcd_plan.h"

/* It borrows from the plan and the request. */
struct etcd_entry {
    const struct apm2_object *found; /* nullptr: the request has found no such key */
    const char *lease;               /* the resource of the lease after which the key is named */
};

/* For an evaluated request: the key that it would have put on the lease of its name, but has found
 * in the way. A request whose other branch writes is no such attempt. */
struct etcd_entry etcd_entry_in_the_way(const struct etcd_plan *plan,
                                        const struct etcd_op *request);

/* How Go prints the lease's ID in the key. */
struct etcd_entry_suffix {
    char text[sizeof("-9223372036854775808")];
};
struct etcd_entry_suffix etcd_entry_suffix(int64_t lease);

#endif
