/*
 * lease_id - the id of a grant: of the event that issued the lease.
 *
 * Pure. Who signed the bundle knows the id before any answer comes, so that a lease can be given
 * back whose grant was never heard of.
 */
#ifndef APM2_LEASE_ID_H
#define APM2_LEASE_ID_H

#include "common/pure/base/ids.h"

/* The bundle's id, the last two bytes of which are the event's position in it, from 0. */
struct hash lease_id(const struct hash *bundle, uint64_t position);

#endif
