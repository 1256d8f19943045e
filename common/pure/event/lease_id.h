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

/* The name of a session's own lease ends with '#' and this many lower-case hex digits. */
#define LEASE_SESSION_DIGITS 16u
/* After its capability has lost the names around it, a session can keep this many leases. */
#define NARROWED_SESSION_LEASES_MAX 128u

/* The holder of the library's sessions, which check each of their leases themselves. */
#define LEASE_LIBRARY_HOLDER "session"
/* Before the holder's name, in the lease that keeps others out after a recall. */
#define LEASE_RECALL_LABEL "recalled:"

bool lease_name_is_of_session(struct span resource);

#endif
