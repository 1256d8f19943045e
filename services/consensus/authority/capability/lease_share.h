/*
 * lease_share - counts leases for their payers, and ends all leases of a revoked capability.
 *
 * Pure. share.h has the rules. An ended capability stays in its table while leases count for it, so
 * the last lease that is given back also retires it.
 */
#ifndef APM2_AUTHORITY_LEASE_SHARE_H
#define APM2_AUTHORITY_LEASE_SHARE_H

#include "services/consensus/authority/state/state.h"

void share_take(struct authority *authority, uint32_t payer);
void share_give_back(struct authority *authority, uint32_t payer);

/* Ends the leases of an ended capability and of all below it. Those above have the room again at
 * once; the leases themselves go, or find an heir, in the following blocks (lease_clean_up). */
void share_release(struct authority *authority, uint32_t slot, const struct key *releaser);

#endif
