#include "common/pure/proof/inclusion.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

static_assert(1u << INCLUSION_STEPS_MAX >= NAMESPACES_MAX, "every head has a path");

static struct hash head_leaf(const struct ledger_position *head)
{
    const struct hash hash = ledger_position_hash(head);

    return merkle_leaf(hash_span(&hash));
}

size_t inclusion_path(const struct ledger_position *heads, uint32_t n, uint32_t index,
                      uint8_t ret_bytes[INCLUSION_STEPS_MAX * INCLUSION_STEP_BYTES])
{
    struct hash level[NAMESPACES_MAX];
    size_t size = 0;

    MUST(index < n && n <= NAMESPACES_MAX);
    for (uint32_t i = 0; i < n; i++)
        level[i] = head_leaf(&heads[i]);
    /* In RFC 9162's tree, a node without a right sibling moves up as it is. */
    for (; n > 1; n = (n + 1) / 2, index /= 2) {
        if ((index ^ 1) < n) {
            ret_bytes[size] = index % 2 == 0;
            memcpy(ret_bytes + size + 1, level[index ^ 1].b, sizeof(struct hash));
            size += INCLUSION_STEP_BYTES;
        }
        for (uint32_t i = 0; i < n; i += 2)
            level[i / 2] = i + 1 < n ? merkle_node(&level[i], &level[i + 1]) : level[i];
    }
    return size;
}

static enum proof_verdict verdict_of(enum cert_verdict verdict)
{
    switch (verdict) {
    case CERT_OK:
        return PROOF_VALID;
    case CERT_WRONG_EPOCH:
    case CERT_STRANGER:
        return PROOF_FOREIGN_SIGNER;
    case CERT_NO_QUORUM:
        return PROOF_TOO_FEW_SIGNERS;
    case CERT_BAD_SIGNATURE:
        return PROOF_BAD_SIGNATURE;
    case CERT_MALFORMED:
    case CERT_INCONSISTENT:
        break;
    }
    return PROOF_NOT_INCLUDED;
}

/* Goes through the shown records in order. */
struct walk {
    const struct claim *claim;
    uint64_t seq;
    uint32_t n_found; /* of the claim's outcomes */
    bool is_refuted;
};

/* Derived records may stand between those of a bundle. */
static void meet_record(struct walk *walk, const uint8_t *bytes)
{
    const struct claim *claim = walk->claim;
    const struct ledger_record record = ledger_record_decode(bytes);
    bool is_own = hash_eq(&record.subject, &claim->subject);
    uint64_t seq = walk->seq++;

    if (seq < claim->seq || walk->n_found == claim->n_codes || (seq > claim->seq && !is_own))
        return;
    walk->is_refuted |= !is_own || (walk->n_found == 0 && seq != claim->seq) ||
                        record.position != claim->position + walk->n_found ||
                        record.code != claim->codes[walk->n_found];
    walk->n_found++;
}

/* Follows the hash chain over the shown leaves. False: they do not hold the claim's records. */
static bool follow_leaves(const struct claim *claim, const struct inclusion *inclusion,
                          struct ledger_position *head)
{
    struct walk walk = {.claim = claim, .seq = inclusion->first_seq};
    struct span rest = inclusion->leaves;

    while (rest.size > 0) {
        size_t n = rest.data[0], size = n * LEDGER_RECORD_BYTES;
        if (n == 0 || size >= rest.size)
            return false;
        const struct span records = span_of(rest.data + 1, size);
        const struct hash leaf = ledger_leaf(head->space, walk.seq, claim->height, records);
        head->chain = ledger_chain_next(&head->chain, &leaf);
        for (size_t at = 0; at < size; at += LEDGER_RECORD_BYTES)
            meet_record(&walk, records.data + at);
        rest = span_of(records.data + size, rest.size - 1 - size);
    }
    return !walk.is_refuted && walk.n_found == claim->n_codes;
}

static struct hash hash_at(const uint8_t *bytes)
{
    struct hash hash;

    memcpy(hash.b, bytes, sizeof(hash.b));
    return hash;
}

static bool leads_to(const struct claim *claim, const struct inclusion *inclusion,
                     const struct hash *state_root)
{
    const struct span later = inclusion->later, path = inclusion->path;
    struct ledger_position head = {span_of(claim->space, strlen(claim->space)),
                                   inclusion->n_records, inclusion->chain_before,
                                   inclusion->tree_root};

    if (later.size % sizeof(struct hash) != 0 || path.size % INCLUSION_STEP_BYTES != 0 ||
        !follow_leaves(claim, inclusion, &head))
        return false;
    for (size_t at = 0; at < later.size; at += sizeof(struct hash)) {
        const struct hash leaf = hash_at(later.data + at);
        head.chain = ledger_chain_next(&head.chain, &leaf);
    }
    struct hash node = head_leaf(&head);
    for (size_t at = 0; at < path.size; at += INCLUSION_STEP_BYTES) {
        const struct hash sibling = hash_at(path.data + at + 1);
        if (path.data[at] > 1)
            return false;
        node = path.data[at] == 0 ? merkle_node(&sibling, &node) : merkle_node(&node, &sibling);
    }
    node = state_root_of(&inclusion->authority_root, &node);
    return hash_eq(&node, state_root);
}

enum proof_verdict inclusion_verify(const struct validator_set *set, const struct claim *claim,
                                    const struct inclusion *inclusion)
{
    struct wire_header header;
    struct commit_proof commit;

    MUST(claim->kind != CLAIM_LEASE && claim->n_codes > 0);
    if (wire_decode_as(WIRE_header, inclusion->header, &header) != WIRE_OK ||
        commit_proof_decode(inclusion->commit, &commit) != CERT_OK)
        return PROOF_NOT_INCLUDED;
    enum proof_verdict verdict = verdict_of(commit_proof_verify(set, &commit));
    if (verdict != PROOF_VALID)
        return verdict;
    const struct hash id = hash_bytes(inclusion->header), certified = commit_proof_block(&commit);
    return hash_eq(&id, &certified) && leads_to(claim, inclusion, &header.prev_root)
               ? PROOF_VALID
               : PROOF_NOT_INCLUDED;
}
