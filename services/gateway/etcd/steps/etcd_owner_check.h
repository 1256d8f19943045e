/*
 * etcd_owner_check - decides whether a client may treat an existing key of a lock as its own.
 *
 * In etcd's recipe for locks and elections, a client creates the key NAME/LEASE. If that key
 * exists, the client assumes that it is left from its own earlier attempt. In a joint namespace
 * another member could have created it, and would then control when the client holds the lock. So
 * the key is accepted only if it is bound to the current grant of that lease, and the grant is the
 * caller's. No other member can create or delete such a key. The check takes these steps:
 *
 *   1. Ask whether the caller belongs to a member of a consortium. If not, accept the key.
 *   2. Read the key. If it is not bound to the lease that it is named after, go to step 4.
 *   3. Have the validators confirm that the key's grant is the caller's (LeaseClaimed), and then
 *      accept the key. If another caller holds the grant, refuse the request. If the grant has
 *      ended, go to step 4.
 *   4. Delete the key, so that the next attempt creates it anew.
 *
 * For example, a rival has put jobs/7 without a lease before the client locks `jobs` with lease 7.
 * Step 2 finds that, step 4 deletes the key, and the client queues with a new one. Overwriting
 * the key would not do: it would keep its creation revision, which is its position in the queue.
 * The rival has chosen that position, and may have given the same one to a second key.
 *
 * Validators cannot make this check when the key is written, because the key may be created
 * before the lease exists.
 */
#ifndef APM2_ETCD_OWNER_CHECK_H
#define APM2_ETCD_OWNER_CHECK_H

#include "services/gateway/etcd/plan/etcd_entry.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* A zeroed check is idle. The owner sets the first two members. */
struct etcd_owner_check {
    struct etcd_request *request; /* also the argument of `again` */
    void (*again)(void *state);   /* repeats the client's transaction */

    uint64_t accepted;            /* the creation revision of the key that has passed; 0: none */
    uint32_t n_rounds;            /* how many checks this request has started */
    struct etcd_checked_key *key; /* in the request's arena */
    struct pending pending;
};

/* `entry` has the existing key that the client's transaction has found, if any. Returns true if
 * there is none, or if that key has passed the check. Otherwise it starts the check, which ends by
 * answering the request with an error or by calling `again`. */
bool etcd_owner_check_allows(struct etcd_owner_check *owner_check, struct etcd_entry entry);
void etcd_owner_check_cancel(struct etcd_owner_check *owner_check);

#endif
