/*
 * lease - finds the lease on a resource, or the one with an id.
 *
 * Pure. There is one live lease per (namespace, resource). A lease may belong to another one, its
 * session, and ends with it: whoever renews the session keeps them all. A lease that is found may
 * be over already (lease_time.h).
 */
#ifndef APM2_AUTHORITY_LEASE_H
#define APM2_AUTHORITY_LEASE_H

#include "services/consensus/authority/state/state.h"

#define LEASE_TAG "apm2/lease/1"

struct hash lease_key(const struct authority *authority, uint32_t space, struct span resource);
uint32_t lease_find(const struct authority *authority, uint32_t space, struct span resource);
/* SLOT_NONE for a zero id, too. */
uint32_t lease_find_id(const struct authority *authority, const struct hash *id);

#endif
