/*
 * lease_issue - decides who gets a free resource: by a LeaseIssued, or as the first waiter.
 *
 * Pure. The handler returns the outcome, and changes nothing unless it is APPLIED. There is one
 * exception: an expired lease that is in the way ends first, with its derived record.
 */
#ifndef APM2_AUTHORITY_LEASE_ISSUE_H
#define APM2_AUTHORITY_LEASE_ISSUE_H

#include "services/consensus/authority/state/state.h"

enum outcome lease_issue(const struct act *act);

/* Ends the lease that is in the way of the act's LeaseIssued, if it is over. Called before the
 * event has its record, so that the end stands before the next grant in the ledger. */
void lease_clear_way(const struct act *act);

/* Grants the act's LeaseIssued to a waiter, with a derived record, for `provisional_ms` unless it
 * is claimed. The resource is free (MUST). False: the session has ended, or there is no room. */
bool lease_offer(const struct act *act, uint64_t provisional_ms);

#endif
