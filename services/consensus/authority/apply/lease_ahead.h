/*
 * lease_ahead - work for lease events that can be done before their turn.
 *
 * Pure. The keys of several events are hashed together, and their places in the indexes are fetched
 * from memory while earlier events run. A hint names the input that it was made from, and is used
 * only for that input, so it never changes a result.
 */
#ifndef APM2_AUTHORITY_LEASE_AHEAD_H
#define APM2_AUTHORITY_LEASE_AHEAD_H

#include "services/consensus/authority/apply/admit.h"

#define LEASE_AHEAD_MAX 16u

struct lease_hint {
    struct span resource; /* size 0: the event has no hint, and the key is not set */
    uint32_t space;
    struct hash key;   /* lease_key of these two */
    uint32_t key_hash; /* in the index of lease_table */
    struct hash id;    /* of the lease that the event would make; zero: none */
    uint32_t id_hash;  /* in lease_ids */
};

/* For `n` events that have been read (admit_read); the first stands at the act's position. */
void lease_ahead_prepare(const struct act *act, const struct admit_event *events, uint32_t n,
                         struct lease_hint *ret_hints);
/* Shortly before the event's turn. */
void lease_ahead_prefetch(const struct authority *authority, const struct lease_hint *hint);

/* These use the act's hint where it fits. The first returns the slot of the resource's lease in the
 * act's namespace, and its key. The second adds a slot for that key; SLOT_NONE: the table is full.
 */
uint32_t lease_ahead_find(const struct act *act, struct span resource, struct hash *ret_key);
uint32_t lease_ahead_add_slot(const struct act *act, const struct hash *key);
#endif
