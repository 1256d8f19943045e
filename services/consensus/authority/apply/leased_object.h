/*
 * leased_object - who may bind an object to a lease or change it there, and how it ends with that
 * lease.
 *
 * Pure. object_lease.h keeps the lists that these decisions use. A plain object is deleted after
 * its lease has ended, and a typed one lapses.
 */
#ifndef APM2_AUTHORITY_LEASED_OBJECT_H
#define APM2_AUTHORITY_LEASED_OBJECT_H

#include "services/consensus/authority/state/state.h"

/* The lease on which the act's signer may put an object: one that it may release. A zero id means
 * the lease that is held now. LEASE_LOST, LEASE_NOT_HOLDER or APPLIED. */
enum outcome object_find_lease(const struct act *act, struct span resource, const struct hash *id,
                               uint32_t *ret_lease);
/* False: the object is on a live lease that the act's signer may not release, or it is the
 * stand-in of a lease for which keys wait. */
bool object_is_open_to(const struct act *act, uint32_t slot);

/* Ends at most `max` orphans, the oldest first. Returns how many. */
uint32_t object_lease_sweep(struct authority *authority, struct derived *derived, uint32_t max);

#endif
