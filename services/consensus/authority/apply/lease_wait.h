/*
 * lease_wait - waiting for a lease: who gets a place, and when a place becomes the lease.
 *
 * Pure. Events only take, keep and give up places. Leases are granted to waiters at the end of the
 * block, so a bundle never meets a grant that it did not make itself, and can still replace a lease
 * without freeing the resource.
 *
 * Every such grant is provisional, because its waiter may have died. If one lapses unclaimed, the
 * waiters behind it may be dead too. The queue is then *called*: each place ends soon unless it is
 * claimed, so the dead ones lapse together instead of one after another.
 *
 * The key of an etcd lock (lock_key.h) claims nothing: it is alive while its etcd lease is.
 */
#ifndef APM2_AUTHORITY_LEASE_WAIT_H
#define APM2_AUTHORITY_LEASE_WAIT_H

#include "services/consensus/authority/state/state.h"

/* Long, so that waiting adds little to the ledger and the order survives an outage. */
#define PLACE_TTL_MS 600000u
/* To claim a grant, or a place that was called. */
#define CLAIM_WITHIN_MS 8000u

/* The checks of the act's LeaseAwaited, if `n_before` other places are taken first. */
enum outcome lease_wait_judge(const struct act *act, uint32_t n_before, uint32_t *ret_payer);
/* The signer has the right for the act's LeaseAwaited (MUST), but perhaps no room for a lease. */
uint32_t lease_wait_payer(const struct act *act);

/* Handlers return the outcome, and change nothing unless it is APPLIED. */
enum outcome lease_await(const struct act *act);
enum outcome lease_claim(const struct act *act);
enum outcome lease_abandon(const struct act *act);

/* Ends a block: drops the places that have lapsed, grants free resources to their first waiters,
 * and calls queues. It takes BLOCK_QUEUE_STEPS_MAX steps of each kind, and leaves the rest. */
void lease_wait_serve(struct authority *authority, struct derived *derived);

#endif
