/* Encodes and decodes claims, and computes the number by which entries refer to one. */
#include "common/pure/observe/claim.h"

bool claim_decode(struct span bytes, struct wire_author_claim *ret_claim)
{
    struct wire_author_claim claim;

    if (wire_decode_as(WIRE_author_claim, bytes, &claim) != WIRE_OK || key_is_zero(&claim.key) ||
        claim.accounts.size % sizeof(uint64_t) != 0)
        return false;
    for (size_t i = 1; i < claim_n_accounts(&claim); i++)
        if (u64_list_get(claim.accounts, i - 1) >= u64_list_get(claim.accounts, i))
            return false;
    *ret_claim = claim;
    return true;
}

struct span claim_encode(const struct wire_author_claim *claim, uint8_t out[CLAIM_BYTES_MAX])
{
    return span_of(out, wire_encode(WIRE_author_claim, claim, out, CLAIM_BYTES_MAX));
}

uint64_t claim_hash64(struct span bytes)
{
    return hash64_of(bytes) | UINT64_C(1) << 63;
}
