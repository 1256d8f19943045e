/*
 * etcd_grant - finds, grants, renews and releases the APM2 lease that stands for an etcd lease.
 *
 * A struct etcd_grant runs one operation at a time. The operation ends by answering the request
 * with an error, or by calling `done`. When `done` runs, f + 1 validators have confirmed the value
 * of `exists`, whether it is true or false. The operations take these steps:
 *
 *   find      Query the lease.
 *   issue     Submit LeaseIssued, and then renew the lease, because only a renewal gives it grace.
 *   renew     Find the lease unless it is cached, and renew it until it lasts long enough.
 *   release   Find the lease, and submit LeaseReleased.
 *
 * A lease lasts long enough if it ends at least one TTL after the operation began. The cluster
 * counts from the block's time, which may be earlier, so the term has a margin (etcd_term.h).
 *
 * For example, a keep-alive with a TTL of 10 s finds its lease in the cache, and submits one
 * renewal. Its result, the *receipt*, shows an end more than 10 s after the request, so `done`
 * runs.
 */
#ifndef APM2_GATEWAY_ETCD_GRANT_H
#define APM2_GATEWAY_ETCD_GRANT_H

#include "services/gateway/etcd/request/etcd_request.h"
#include "common/pure/etcd/etcd_term.h"

struct etcd_lease {
    int64_t id, ttl_s;              /* as the client knows them */
    uint8_t grant[APM2_HASH_BYTES]; /* the id of the APM2 lease */
    bool is_exact;                  /* the caller's lease_ttl_max has left no room for a margin */
    uint32_t renewed_ms;            /* when it was last renewed: the low bits of Unix time */
};

/* A zeroed struct is idle. The owner sets the first three members before an operation. */
struct etcd_grant {
    struct etcd_request *request;
    void (*done)(void *state);
    void *state;

    bool exists;
    struct etcd_lease lease;
    char resource[EVENT_RESOURCE_MAX + 1]; /* of the APM2 lease; derived from the etcd ID */
    uint64_t expires_ms; /* the lease's end as it was found or issued, in Unix time; 0: not known */

    struct etcd_term term;
    uint64_t asked_ms;  /* when the operation began, in Unix time */
    bool is_new;        /* the lease has just been issued, and no renewal has been sent yet */
    bool is_from_cache; /* `lease` comes from the cache, so it may be out of date */
    struct pending pending;
    void (*found)(struct etcd_grant *grant); /* the next step if the query finds the lease */
};

/* If `id` is 0, it chooses a random one. The lease may already have ended when `done` runs. */
void etcd_grant_issue(struct etcd_grant *grant, int64_t id, int64_t ttl_s);
void etcd_grant_find(struct etcd_grant *grant, int64_t id);
/* A lease from before the last recovery, or one that another actor holds, counts as gone. */
void etcd_grant_renew(struct etcd_grant *grant, int64_t id);
/* Afterwards `exists` says that the lease did exist, and that this operation has ended it. */
void etcd_grant_release(struct etcd_grant *grant, int64_t id);
void etcd_grant_cancel(struct etcd_grant *grant);

/* Returns the cache's entry for the lease, which may have ended since. If the cache has no entry,
 * the result's `ttl_s` is 0. */
struct etcd_lease etcd_grant_recall(const struct etcd_memory *memory, int64_t id);

#endif
