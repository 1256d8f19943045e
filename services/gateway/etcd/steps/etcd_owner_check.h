/*
 * etcd_owner_check - decides whether a client may treat an existing key of a lock as its own.
 *
 * In etcd's recipe for locks and elections, a client creates the key NAME/LEASE. If that key
 * exists, the client assumes that it is left from its own earlier attempt. In a joint namespace
 * another member could have created it, and would then control when the client holds the lock. So
 * the key is accepted only if it is bound to the current grant of that lease, and the grant is the
 * caller's. No other member can create or delete such a key. The check takes these steps:
 *
 *   1. Ask whether the caller belongs to a member. If it does not, accept the key.
 *   2. Read the key. If it is not bound to the lease that it is named after, go to step 4.
 *   3. Claim the key's grant, and accept the key if that succeeds. If another caller holds the
 *      grant, refuse the request.
 *   4. Delete the key, so that the next attempt creates it anew.
 *
 * For example, a rival has put jobs/7 without a lease before the client locks `jobs` with lease 7.
 * Step 2 finds that, step 4 deletes the key, and the client queues with a new one. Overwriting
 * would keep the creation revision, which the rival has chosen and may have given to a second key
 * too.
 *
 * Validators cannot make this check when the key is written, because it may be older than the
 * lease.
 */
#ifndef APM2_ETCD_OWNER_CHECK_H
#define APM2_ETCD_OWNER_CHECK_H

#include "services/gateway/etcd/plan/etcd_entry.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* A zeroed check is idle. The caller sets the first two members. */
struct etcd_owner_check {
    struct etcd_request *request; /* also the argument of `again` */
    void (*again)(void *state);

    uint64_t accepted; /* the creation revision of the key that has passed; 0: none */
    uint32_t n_rounds;
    struct etcd_checked_key *key; /* in the request's arena */
    struct pending pending;
};

/* Returns true if no key is in the way, or the key has passed. Otherwise it starts the check, which
 * ends by answering the request with an error or by calling `again` to repeat the attempt. */
bool etcd_owner_check_allows(struct etcd_owner_check *owner_check, struct etcd_entry entry);
void etcd_owner_check_cancel(struct etcd_owner_check *owner_check);

#endif
