/*
 * lock_key - makes an etcd lock or election and the lease of the same name one lock.
 *
 * Pure. etcd's clients queue by creating the key NAME/ID on their lease ID, and hold the lock when
 * no older key is left below NAME/. Each such key takes a place in the queue for the lease NAME,
 * and gets that lease at its turn, with the etcd lease as its session. So keys keep other takers
 * out, and everything that shows or ends a lease covers both kinds.
 *
 * The other direction needs a key that etcd's clients wait for. If a key arrives while a lease of
 * another kind is held, execution first creates a *stand-in* below NAME/, which ends with the
 * lease.
 *
 * A key's fencing token is its creation revision, and a lease's dates from its grant. A key may
 * therefore not wait behind a place of another kind, which would hold the lock first and yet get
 * the higher token. Such a key is refused with LEASE_CONFLICT. Its gateway waits for the lease like
 * any other client, and then creates the key, which takes that lease over.
 */
#ifndef APM2_AUTHORITY_LOCK_KEY_H
#define APM2_AUTHORITY_LOCK_KEY_H

#include "common/pure/etcd/etcd_name.h"
#include "common/pure/object/object_edit.h"
#include "services/consensus/authority/object/object.h"

/* For the act's ObjectsChanged or ObjectsTransacted, before it has its record: ends the leases that
 * are over and in the way of its keys, and creates the stand-ins of those that are held. */
void lock_key_clear_way(const struct act *act);

/* False for the put of a lock's key by a signer that may write the lock's name but not lease it:
 * the key would hold the lock beside a lease. A key directly below the signer's prefix is a plain
 * one. */
bool lock_key_is_allowed(const struct act *act, const struct object_edit *edit);

/* The keys that one event adds to locks. */
struct lock_entries {
    uint32_t n;
    struct lock_entry {
        const struct object_plan *plan;
        struct etcd_lock_name lock;
        uint32_t lease; /* that it takes over; SLOT_NONE: it takes a place */
        uint32_t payer;
    } list[OBJECT_WRITES_MAX];
};

/* For plans whose leases have been found. It changes nothing. The entries borrow from the plans. */
enum outcome lock_key_judge(const struct act *act, const struct object_plan *plans, uint32_t n,
                            struct lock_entries *ret_entries);
/* After the plans have been carried out. */
void lock_key_enter(const struct act *act, const struct lock_entries *entries);

/* The first block of RULES_LOCK_KEYS gives places to the keys that exist, in the order of their
 * names. A lease that is held beside such a key can no longer be renewed. */
struct lock_key_walk {
    uint32_t n_spaces, next_space;
    struct name_cursor cursor;
};

/* Before the authority follows the block's rules. */
struct lock_key_walk lock_key_walk_begin(const struct authority *authority, uint64_t rules);
/* Does about as much work as `n` events. True: it is done. */
bool lock_key_walk_go_on(struct authority *authority, struct lock_key_walk *walk, uint32_t n);

#endif
