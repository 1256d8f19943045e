#include "common/pure/ledger/ledger_proof.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

static struct hash leaf_of(const struct ledger_position *head)
{
    const struct hash hash = ledger_position_hash(head);

    return merkle_leaf(span_of(hash.b, sizeof(hash.b)));
}

void ledger_proof_place(const struct ledger_position *heads, uint32_t n, uint32_t index,
                        struct merkle_path *ret_path, struct wire_ledger_proof *proof)
{
    struct hash leaves[NAMESPACES_MAX];

    MUST(index < n && n <= NAMESPACES_MAX);
    for (uint32_t i = 0; i < n; i++)
        leaves[i] = leaf_of(&heads[i]);
    merkle_path(leaves, n, index, ret_path);
    proof->n_records = heads[index].n_records;
    proof->chain = heads[index].chain;
    proof->tree_root = heads[index].tree_root;
    proof->index = index;
    proof->n_spaces = n;
    proof->path = span_of(ret_path->hashes, ret_path->n_hashes * sizeof(struct hash));
}

/* Is the head a part of the state with this root? */
static bool leads_to(const struct wire_ledger_proof *proof, struct span space,
                     const struct hash *state_root)
{
    const struct ledger_position head = {space, proof->n_records, proof->chain, proof->tree_root};
    const struct hash leaf = leaf_of(&head);
    const struct hash state = state_root_of(&proof->authority_root, &proof->ledger_root);
    struct merkle_path path = {.index = proof->index, .n = proof->n_spaces};

    path.n_hashes = (uint32_t)(proof->path.size / sizeof(struct hash));
    if (path.n_hashes > N_ELEMENTS(path.hashes))
        return false;
    memcpy(path.hashes, proof->path.data, proof->path.size);
    return hash_eq(&state, state_root) && merkle_path_verify(&leaf, &path, &proof->ledger_root);
}

enum ledger_proof_verdict ledger_proof_verify(const struct validator_set *set, struct span space,
                                              struct span proof, struct ledger_vouched *ret_vouched)
{
    struct wire_ledger_proof parts;
    struct wire_header header;
    struct commit_proof certificate;

    if (wire_decode_as(WIRE_ledger_proof, proof, &parts) != WIRE_OK ||
        wire_decode_as(WIRE_header, parts.header, &header) != WIRE_OK ||
        commit_proof_decode(parts.certificate, &certificate) != CERT_OK)
        return LEDGER_PROOF_MALFORMED;

    const struct hash id = hash_bytes(parts.header);
    const struct hash proven = commit_proof_block(&certificate);
    enum cert_verdict verdict = commit_proof_verify(set, &certificate);
    if (verdict == CERT_WRONG_EPOCH)
        return LEDGER_PROOF_OTHER_EPOCH;
    if (verdict != CERT_OK || !hash_eq(&id, &proven))
        return LEDGER_PROOF_BAD_CERTIFICATE;
    if (!leads_to(&parts, space, &header.prev_root))
        return LEDGER_PROOF_NOT_CITED;
    *ret_vouched = (struct ledger_vouched){header.prev_height, parts.n_records, parts.chain};
    return LEDGER_PROOF_OK;
}
