/*
 * etcd_lock_wait - waits until a request may create the key of a lock.
 *
 * etcd's clients queue for the lock NAME by creating keys NAME/LEASE. Native clients queue for the
 * APM2 lease on the resource NAME, the *lock's lease*. Validators refuse a new key while native
 * clients wait, or else fencing tokens would not follow the order of the holders
 * (services/consensus/authority/apply/lock_key.h).
 *
 * The refused request therefore queues like a native client. It finds the grant of its etcd lease,
 * and then acquires the lock's lease with that grant as its *session*, which means that the lock's
 * lease ends if the grant does.
 *
 * For example, `apm2 lease hold` waits for `jobs`, and a put of jobs/7 gets LEASE_CONFLICT. The
 * request queues behind that client. When it has the lease, `done` runs and the put is repeated.
 */
#ifndef APM2_ETCD_LOCK_WAIT_H
#define APM2_ETCD_LOCK_WAIT_H

#include "services/gateway/etcd/plan/etcd_plan.h"
#include "services/gateway/etcd/steps/etcd_grant.h"

/* A zeroed struct is idle. The owner sets the first three members. */
struct etcd_lock_wait {
    struct etcd_request *request;
    void (*done)(void *state, const struct etcd_error *error); /* no error: write again */
    void *state;

    struct etcd_lock_wait_state *wait; /* in the request's arena */
};

/* Call it for a plan that was rejected with LEASE_CONFLICT. It ends by answering the request with
 * an error, or by calling `done`, perhaps at once. Returns false, and does neither, if the plan
 * writes no key of a lock; the plan was then merely outdated. */
bool etcd_lock_wait_start(struct etcd_lock_wait *lock_wait, const struct etcd_plan *plan);
void etcd_lock_wait_cancel(struct etcd_lock_wait *lock_wait);

#endif
