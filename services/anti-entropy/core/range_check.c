#include "services/anti-entropy/core/range_check.h"

#include <string.h>

#include "common/pure/base/hash.h"
#include "common/pure/merkle/merkle.h"

/* The next block's header, if it follows the one before. */
static bool follows(struct span bytes, uint64_t height, struct hash *last)
{
    struct wire_sync_block block;
    struct wire_proposal proposal;
    struct wire_header header;

    if (wire_decode_as(WIRE_sync_block, bytes, &block) != WIRE_OK ||
        wire_decode_as(WIRE_proposal, block.proposal, &proposal) != WIRE_OK ||
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK)
        return false;
    if (header.height != height || (!hash_is_zero(last) && !hash_eq(&header.parent, last)))
        return false;
    *last = hash_bytes(proposal.header);
    return true;
}

static enum strike_reason check_proof(const struct validator_set *set, struct span bytes,
                                      const struct hash *last)
{
    struct commit_proof proof;

    if (bytes.size == 0)
        return STRIKE_NONE; /* the last block of an epoch: the next one's proof names it */
    if (commit_proof_decode(bytes, &proof) != CERT_OK)
        return STRIKE_MALFORMED;
    struct hash proven = commit_proof_block(&proof);
    if (!hash_eq(&proven, last))
        return STRIKE_BAD_CERTIFICATE;
    enum cert_verdict verdict = commit_proof_verify(set, &proof);
    return verdict == CERT_OK || verdict == CERT_WRONG_EPOCH ? STRIKE_NONE : STRIKE_BAD_CERTIFICATE;
}

enum strike_reason range_check(const struct validator_set *set, const struct source_request *asked,
                               const struct wire_range *range, const char **ret_what)
{
    struct hash last = {{0}};
    uint64_t height = asked->from;
    size_t cursor = 0;
    struct span bytes;

    *ret_what = "blocks of a range";
    while (blobs_next(&range->blocks, &cursor, &bytes)) {
        if (height > asked->to || !follows(bytes, height, &last))
            return STRIKE_BAD_BLOCKS;
        height++;
    }
    *ret_what = "certificate of a range";
    return check_proof(set, range->proof, &last);
}

static bool has_bundles(struct span bytes)
{
    struct wire_sync_block block;
    struct wire_proposal proposal;
    struct wire_header header;
    size_t cursor = 0, at = 0;
    struct span bundle;

    if (wire_decode_as(WIRE_sync_block, bytes, &block) != WIRE_OK ||
        wire_decode_as(WIRE_proposal, block.proposal, &proposal) != WIRE_OK ||
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK)
        return false;
    const size_t n = proposal.bundles.size / sizeof(struct hash);
    while (at < n && blobs_next(&block.bundles, &cursor, &bundle)) {
        struct hash id = hash_bytes(bundle);
        if (memcmp(proposal.bundles.data + at * sizeof(id), &id, sizeof(id)) != 0)
            return false;
        at++;
    }
    struct hash root = merkle_root_of_hashes((const struct hash *)proposal.bundles.data, n);
    return at == n && hash_eq(&root, &header.payload_root);
}

uint64_t range_intact(const struct validator_set *set, const struct wire_range *range,
                      uint64_t from, struct hash *last)
{
    uint64_t height = from;
    size_t cursor = 0;
    struct span bytes;

    while (blobs_next(&range->blocks, &cursor, &bytes)) {
        struct hash next = *last;
        if (!follows(bytes, height, &next) || !has_bundles(bytes))
            return height - 1;
        *last = next;
        height++;
    }
    return height == from || check_proof(set, range->proof, last) == STRIKE_NONE ? height - 1
                                                                                 : from - 1;
}
