/*
 * object_lease - which objects end with which lease.
 *
 * Pure; private to the authority. The objects of a lease form a ring. When the lease goes, they
 * join the ring of orphans in one step. An orphan exists for everybody until its ObjectExpired.
 */
#ifndef APM2_AUTHORITY_OBJECT_LEASE_H
#define APM2_AUTHORITY_OBJECT_LEASE_H

#include "services/consensus/authority/state/state.h"

/* So that listing them takes a bounded time. */
#define OBJECTS_OF_LEASE_MAX 65536u

/* The first of a lease's ring, or with SLOT_NONE of the orphans. */
uint32_t object_lease_first(const struct authority *authority, uint32_t lease);

/* The object is in no ring. With SLOT_NONE it becomes an orphan. */
void object_lease_join(struct authority *authority, uint32_t slot, uint32_t lease);
/* Also for an object without a lease. Its `lease_id` is zero afterwards. */
void object_lease_leave(struct authority *authority, uint32_t slot);

/* For every lease that leaves its table. */
void object_lease_on_end(struct authority *authority, uint32_t lease);

#endif
