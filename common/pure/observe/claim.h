/*
 * claim - a validator's statement about the key of a report: its origin, and who pays.
 *
 * Pure. The origin is the first key of the same actor. The accounts are the numbers of the
 * capabilities whose quotas the report counts against. Both come from the validator's ledger, which
 * the merge cannot read: an anchor has to follow from the feeds alone, also after the ledger has
 * forgotten the key. authors.h decides when a claim is believed.
 */
#ifndef APM2_OBSERVE_CLAIM_H
#define APM2_OBSERVE_CLAIM_H

#include "common/pure/observe/entry.h"

#define CLAIM_ACCOUNTS_MAX 32u
#define CLAIM_BYTES_MAX 512u

/* False also for a zero key, and for accounts that do not ascend. */
bool claim_decode(struct span bytes, struct wire_author_claim *ret_claim);
struct span claim_encode(const struct wire_author_claim *claim, uint8_t out[CLAIM_BYTES_MAX]);
/* Names the claim in entries. It is higher than any stamp. */
uint64_t claim_mark(struct span bytes);

static inline size_t claim_n_accounts(const struct wire_author_claim *claim)
{
    return claim->accounts.size / sizeof(uint64_t);
}

#endif
