/*
 * payer - which of an actor's capabilities pays for a lease or a grant.
 *
 * Pure. Any grantor can give a capability to any key, and the owners of the payer's ancestors can
 * end the leases that it paid for. Two rules keep a grantor from using that against the receiver.
 *
 * The oldest capability pays, unless another capability's parent is higher up on the oldest one's
 * path to the root. That capability is safer: all its ancestors are ancestors of the oldest too.
 *
 * Among other capabilities, nothing distinguishes a wanted one from an unwanted one. So a lease
 * whose payer is revoked continues if it has an heir: another capability with which its issuer
 * could take it now, and which does not descend from the revoking actor.
 */
#ifndef APM2_AUTHORITY_PAYER_H
#define APM2_AUTHORITY_PAYER_H

#include "services/consensus/authority/lookup/capability.h"

typedef bool payer_test(const struct authority *authority, uint32_t slot, const void *context);

/* Of the capabilities that pass the test, in the actor's list that begins at `first`. Only live
 * ones may pass. SLOT_NONE: none. */
uint32_t payer_choose(const struct authority *authority, uint32_t first, payer_test *test,
                      const void *context);

/* The heir if the actor `ender` wants the lease to end. SLOT_NONE: there is none. */
uint32_t payer_heir_against(const struct authority *authority, const struct lease *lease,
                            uint32_t ender, uint64_t time_ms);

/* The heir of a lease whose payer was released (MUST). Only a capability that was there at that
 * time counts: a lease that has ended does not come back with a grant. */
uint32_t payer_heir(const struct authority *authority, const struct lease *lease, uint64_t time_ms);

/* Has T0 ended the lease, or was its payer released without an heir? */
bool payer_is_lost(const struct authority *authority, const struct lease *lease, uint64_t time_ms);

/* What the search for a payer or an heir costs at most, in leases that could end in the same time.
 */
uint32_t payer_search_cost(const struct authority *authority, const struct key *issuer_key);

/* Of the actor's capabilities that cover the need, the one that pays. If none has room
 * for another lease, the one that would. SLOT_NONE: there is none. */
struct capability_payers {
    uint32_t with_room;
    uint32_t full;
};
struct capability_payers capability_find_payers(const struct authority *authority,
                                                const struct capability_need *need);
/* See authority_find_scope. */
bool capability_find_scope(const struct authority *authority, const struct capability_need *need,
                           uint32_t *ret_bytes);

#endif
