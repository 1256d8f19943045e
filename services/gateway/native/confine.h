/*
 * confine - keeps the names of others out of what a caller sees of the ledger.
 *
 * No I/O. A bundle or a transaction is selected by one of its names, and may hold others.
 */
#ifndef APM2_NATIVE_CONFINE_H
#define APM2_NATIVE_CONFINE_H

#include "common/platform/keys/caller_grants.h"

/* Is there an event, does each name resources or objects, and are all of these the caller's? */
bool confine_allows_events(const struct caller_grants *grants, const json_t *events);
/* Removes the changes of other objects from the record of a transaction. */
void confine_record(const struct caller_grants *grants, json_t *record);

/* Of the policies that APM2_APPROVAL_POLICIES lists, the prefixes of those in which the key has a
 * vote, as a new array. */
json_t *confine_policies_of(const json_t *policies, const struct key *key);
/* What a voter may use. It borrows the array. */
struct caller_grants confine_voter(const struct caller_grants *own, const json_t *prefixes);

#endif
