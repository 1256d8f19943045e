/*
 * lease_prefetch - a hint for a caller that is about to ask for the leases of a bundle's events.
 *
 * Pure, and it changes nothing. The leases are fetched from memory together, not one after another.
 */
#ifndef APM2_AUTHORITY_LEASE_PREFETCH_H
#define APM2_AUTHORITY_LEASE_PREFETCH_H

#include "services/consensus/authority/authority.h"

#define LEASE_PREFETCH_EVENTS 32u

/* Before authority_find_lease_at for up to so many events, from position `first` on. */
void authority_prefetch_leases(const struct authority *authority, const struct bundle_view *bundle,
                               uint32_t first);

#endif
