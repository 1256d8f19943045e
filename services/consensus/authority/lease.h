/*
 * lease - who holds which resource, until when.
 *
 * Pure. One live lease per (namespace, resource). A lease may belong to another one, its session,
 * and ends with it: whoever renews the session keeps them all. Handlers return the outcome, and
 * change nothing unless it is APPLIED. One exception: an expired lease that is in the way ends
 * first, with its derived record.
 */
#ifndef APM2_AUTHORITY_LEASE_H
#define APM2_AUTHORITY_LEASE_H

#include "services/consensus/authority/state.h"

enum outcome lease_issue(const struct act *act);
enum outcome lease_renew(const struct act *act);
enum outcome lease_release(const struct act *act);

/* Ends the leases that have expired by `derived->time_ms`, at most `max` of them, in the order of
 * (expiry, key). Returns how many. */
uint32_t lease_sweep(struct authority *authority, struct derived *derived, uint32_t max);

/* Expires leases that ended with their capability or session, or gives them to their heirs: at most
 * `max`; returns how much of that it used. Each call looks at a bounded part of the table. */
uint32_t lease_clean_up(struct authority *authority, struct derived *derived, uint32_t max);

uint32_t lease_find(const struct authority *authority, uint32_t space, struct span resource);
/* SLOT_NONE for a zero id, too. */
uint32_t lease_find_id(const struct authority *authority, const struct hash *id);

#endif
