/*
 * lease_end - ends leases, and tells everything that depends on them.
 *
 * Pure. Every lease leaves its table through lease_drop, which informs the undo log, the queue of
 * waiters, the members of its session, its objects and its payer. Their order enters the state
 * root. The other functions decide which leases end without an event: by time, with their session,
 * or with their capability.
 */
#ifndef APM2_AUTHORITY_LEASE_END_H
#define APM2_AUTHORITY_LEASE_END_H

#include "services/consensus/authority/state/state.h"

/* Removes the lease without a record, because the event that releases it has one. Its key has been
 * untied. */
void lease_drop(struct authority *authority, uint32_t slot);
/* The same with a derived LeaseExpired, and it deletes the key. */
void lease_expire_now(struct authority *authority, struct derived *derived, uint32_t slot);
/* Deletes what lock_link_untie has returned, with a derived record. */
void lease_delete_key(struct authority *authority, struct derived *derived, uint32_t key);
/* Frees a few leases that are over, before a new one needs room. */
void lease_make_room(struct authority *authority, struct derived *derived);

/* The block time from which a lease has to be ended. 0: some are over already; UINT64_MAX: never.
 */
uint64_t lease_next_end_ms(const struct authority *authority);

/* Ends the leases that have expired by `derived->time_ms`, at most `max` of them, in the order of
 * (expiry, key). Returns how many. */
uint32_t lease_sweep(struct authority *authority, struct derived *derived, uint32_t max);

/* Expires leases that ended with their capability or session, or gives them to their heirs: at most
 * `max`; returns how much of that it used. Each call looks at a bounded part of the table. */
uint32_t lease_clean_up(struct authority *authority, struct derived *derived, uint32_t max);

#endif
