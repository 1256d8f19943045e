/*
 * lease_session - which leases belong to a session, and which have lost theirs.
 *
 * Pure. A session and its members form a ring. When the session goes, its members join the ring of
 * orphans in one step, however many they are. Orphans are over, and wait to be freed.
 *
 * A holder takes its session's renewal to mean that it still has all its leases. So a session that
 * has lost one against its holder's will can no longer be renewed, and runs out with the others.
 */
#ifndef APM2_AUTHORITY_LEASE_SESSION_H
#define APM2_AUTHORITY_LEASE_SESSION_H

#include "services/consensus/authority/state/state.h"

/* For every new lease, with or without a session. */
void lease_session_enter(struct authority *authority, uint32_t slot);

/* For every lease that leaves the table. Its members become the first orphans, so that a program
 * that starts again does not wait for others' leases to be freed. */
void lease_session_leave(struct authority *authority, uint32_t slot);

/* The session with this id, if there is one, has lost a lease. The library's sessions go on,
 * because the library checks each of their leases. */
void lease_session_note_loss(struct authority *authority, const struct hash *id);

#endif
