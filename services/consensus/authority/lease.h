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
enum outcome lease_renew_with_grace(const struct act *act);
enum outcome lease_release(const struct act *act);
bool lease_may_release(const struct act *act, const struct lease *lease);

/* Ends the lease that is in the way of the act's LeaseIssued, if it is over. Called before the
 * event has its record, so that the end stands before the next grant in the ledger. */
void lease_clear_way(const struct act *act);

/* Grants the act's LeaseIssued to a waiter, with a derived record, for `provisional_ms` unless it
 * is claimed. The resource is free (MUST). False: the session has ended, or there is no room. */
bool lease_offer(const struct act *act, uint64_t provisional_ms);
/* What LeaseClaimed and LeaseAbandoned do to a grant. */
enum outcome lease_take_up(const struct act *act);
enum outcome lease_decline(const struct act *act);

void lease_set_term(struct authority *authority, uint32_t slot, uint64_t renewed_at_ms,
                    uint64_t expires_at_ms);

/* A session is a live lease of the same signer that belongs to no session itself. */
bool lease_is_session(const struct act *act, const struct hash *id);

/* The block time from which a lease has to be ended. 0: some are over already; UINT64_MAX: never.
 */
uint64_t lease_next_end_ms(const struct authority *authority);

/* Ends the leases that have expired by `derived->time_ms`, at most `max` of them, in the order of
 * (expiry, key). Returns how many. */
uint32_t lease_sweep(struct authority *authority, struct derived *derived, uint32_t max);

/* Expires leases that ended with their capability or session, or gives them to their heirs: at most
 * `max`; returns how much of that it used. Each call looks at a bounded part of the table. */
uint32_t lease_clean_up(struct authority *authority, struct derived *derived, uint32_t max);

/* Stores the texts of a lease that has just got its slot. */
void lease_name(struct authority *authority, struct lease *lease, struct span resource,
                struct span holder);

struct hash lease_key(const struct authority *authority, uint32_t space, struct span resource);
uint32_t lease_find(const struct authority *authority, uint32_t space, struct span resource);
/* SLOT_NONE for a zero id, too. */
uint32_t lease_find_id(const struct authority *authority, const struct hash *id);

#endif
