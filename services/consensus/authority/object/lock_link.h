/*
 * lock_link - ties a lease or a place to the object by which etcd's clients see it.
 *
 * Pure. That object is either the key of an etcd lock, which is bound to its client's etcd lease,
 * or the stand-in of a lease that was taken in another way, which is bound to none. lock_key.h
 * decides when they are tied. Here, each ends with the other.
 */
#ifndef APM2_AUTHORITY_LOCK_LINK_H
#define APM2_AUTHORITY_LOCK_LINK_H

#include "services/consensus/authority/state/state.h"

/* `key` is an object's slot plus one, as in struct lease. */
void lock_link_tie(struct authority *authority, uint32_t lease, uint32_t key);
/* The same for the key of a lock. The lease then lasts for as long as its session and the key. */
void lock_link_hold(struct authority *authority, uint32_t lease, uint32_t key);

/* For a lease that is about to end. Returns its key, which is to be deleted, or KEY_NONE. If that
 * is a lock's key, its etcd lease can no longer be renewed: nothing else tells its client. */
uint32_t lock_link_untie(struct authority *authority, uint32_t lease);

/* Before an object with a role is deleted, or is bound to another lease. A place ends at once. A
 * lease is over, and lease_sweep removes it. The lease of a stand-in goes on. */
void lock_link_on_end(struct authority *authority, uint32_t slot);
/* The same for any object, if an event does that. Unless the signer owns the key's etcd lease, that
 * lease can no longer be renewed. */
void lock_link_on_removal(const struct act *act, uint32_t slot);

/* Is this a stand-in behind which keys wait? */
bool lock_link_is_awaited(const struct authority *authority, uint32_t slot);

#endif
