/*
 * lease_party - records who got a lease, where the record of the grant does not tell.
 *
 * Pure; private to the authority. That record names no member, and for a waiter not even a key.
 */
#ifndef APM2_AUTHORITY_LEASE_PARTY_H
#define APM2_AUTHORITY_LEASE_PARTY_H

#include "services/consensus/authority/state/state.h"

/* The act has just granted the lease. Derives a PartyNamed if one is due. */
void lease_party_record(const struct act *act, const struct lease *lease);

#endif
