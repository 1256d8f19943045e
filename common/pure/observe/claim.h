/*
 * claim - a validator's statement about the key that signed a report: whose it is, and who pays.
 *
 * Pure. A claim names the key's *origin*, which is the first key of the same actor, and its
 * *accounts*, which are the numbers of the capabilities whose quotas the report counts against. The
 * validator takes both from its ledger, and writes them into its feed beside the report. The merge
 * cannot read the ledger itself, because an anchor has to follow from the feeds alone, even after
 * the ledger has forgotten the key. authors.h decides when a claim is believed.
 */
#ifndef APM2_OBSERVE_CLAIM_H
#define APM2_OBSERVE_CLAIM_H

#include "common/pure/observe/entry.h"

#define CLAIM_ACCOUNTS_MAX 32u
#define CLAIM_BYTES_MAX 512u

/* Returns false for malformed bytes, for a zero key, and for accounts that are not ascending. */
bool claim_decode(struct span bytes, struct wire_author_claim *ret_claim);
struct span claim_encode(const struct wire_author_claim *claim, uint8_t out[CLAIM_BYTES_MAX]);
/* Returns the hash by which entries refer to the claim. Entries store it in a field that can also
 * hold a stamp (entry_claim_hash64), so its top bit is set, which no stamp's is. */
uint64_t claim_hash64(struct span bytes);

static inline size_t claim_n_accounts(const struct wire_author_claim *claim)
{
    return claim->accounts.size / sizeof(uint64_t);
}

#endif
