/*
 * lease_grace - a lease that runs out during an outage gets one more TTL to be renewed.
 *
 * Pure; private to the authority. The leader owes a block when a lease runs out. If that block is
 * dated much later, the cluster was not working, and no holder could renew.
 *
 * Only a block can tell whether that has happened. So a lease that has asked for grace is never
 * over by the clock alone, neither for events nor for reads: lease_sweep ends it or postpones its
 * hand-over. The holder's own deadline does not move.
 */
#ifndef APM2_LEASE_GRACE_H
#define APM2_LEASE_GRACE_H

#include "services/consensus/authority/state/state.h"

/* A block that is later than this shows an outage. */
#define LEASE_GRACE_LATE_MS 1000u
/* A lease that runs out so soon after an outage also gets grace: its holder has to reconnect. */
#define LEASE_GRACE_AFTERMATH_MS 5000u

/* While `authority` still has the time and the rules of the block before. */
void lease_grace_begin_block(struct authority *authority, uint64_t time_ms);
/* For a lease that is due: by how much its hand-over is postponed. 0: it ends now. */
uint64_t lease_grace_ms(const struct authority *authority, const struct lease *lease);

#endif
