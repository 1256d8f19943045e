/*
 * lease_session - which leases belong to a session, and which have lost theirs.
 *
 * Pure. A session and its members form a ring. When the session goes, its members join the ring of
 * orphans in one step, however many they are. Orphans are over, and wait to be freed.
 */
#ifndef APM2_AUTHORITY_LEASE_SESSION_H
#define APM2_AUTHORITY_LEASE_SESSION_H

#include "services/consensus/authority/state/state.h"

/* For every new lease, with or without a session. */
void lease_session_enter(struct authority *authority, uint32_t slot);

/* For every lease that leaves the table. Its members become the first orphans, so that a program
 * that starts again does not wait for others' leases to be freed. */
void lease_session_leave(struct authority *authority, uint32_t slot);

#endif
