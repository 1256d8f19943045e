/*
 * etcd_grant - finds, grants, renews and releases the APM2 lease that stands for an etcd lease.
 *
 * One operation runs at a time. It ends by answering the request with an error, or by calling
 * `done`. In that case f + 1 validators have confirmed `exists`, whether it is true or false. The
 * operations take these steps:
 *
 *   find      Query the lease.
 *   issue     Submit LeaseIssued, and then renew the lease unless it already lasts long enough and
 *             needs no grace.
 *   renew     Find the lease unless it is cached, and renew it until it lasts long enough.
 *   release   Find the lease, and submit LeaseReleased.
 *
 * For example, a keep-alive with a TTL of 10 s finds its lease in the cache, and submits one
 * renewal. The receipt shows an end more than 10 s after the request (etcd_term.h), so `done`
 * runs.
 */
#ifndef APM2_GATEWAY_ETCD_GRANT_H
#define APM2_GATEWAY_ETCD_GRANT_H

#include "services/gateway/etcd/request/etcd_request.h"
#include "common/pure/etcd/etcd_term.h"

struct etcd_lease {
    int64_t id, ttl_s;
    uint8_t grant[APM2_HASH_BYTES];
    bool is_exact;       /* its last term had no margin on top of the TTL */
    uint32_t renewed_ms; /* when it was last renewed: the low bits of Unix time */
};

/* A zeroed grant is idle. The caller sets the first three members before an operation. */
struct etcd_grant {
    struct etcd_request *request;
    void (*done)(void *state);
    void *state;

    bool exists;
    struct etcd_lease lease;
    char resource[EVENT_RESOURCE_MAX + 1];
    uint64_t expires_ms; /* set by etcd_grant_find */

    struct etcd_term term;
    uint64_t asked_ms; /* Unix time */
    bool is_new, is_from_cache;
    struct pending pending;
    void (*found)(struct etcd_grant *grant);
};

/* If `id` is 0, it chooses a random one. The lease may already have ended when `done` runs. */
void etcd_grant_issue(struct etcd_grant *grant, int64_t id, int64_t ttl_s);
void etcd_grant_find(struct etcd_grant *grant, int64_t id);
/* A lease from before the last recovery, or one that another key holds, counts as gone. */
void etcd_grant_renew(struct etcd_grant *grant, int64_t id);
/* Afterwards `exists` says that the lease did exist, and that this operation has ended it. */
void etcd_grant_release(struct etcd_grant *grant, int64_t id);
void etcd_grant_cancel(struct etcd_grant *grant);

/* Returns the cache's entry for the lease, which may have ended since. Its TTL is 0 if there is
 * none. */
struct etcd_lease etcd_grant_recall(const struct etcd_memory *memory, int64_t id);

#endif
