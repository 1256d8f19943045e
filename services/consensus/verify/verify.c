/* From wire messages to the inputs of the core: every signature and digest is checked once. */
#include "services/consensus/verify/verify.h"

#include "common/pure/merkle/merkle.h"

static enum metric_label label_of(enum cert_verdict verdict)
{
    switch (verdict) {
    case CERT_OK:
    case CERT_MALFORMED:
        return LABEL_malformed;
    case CERT_WRONG_EPOCH:
        return LABEL_stale;
    case CERT_STRANGER:
        return LABEL_stranger;
    case CERT_BAD_SIGNATURE:
        return LABEL_bad_signature;
    case CERT_NO_QUORUM:
    case CERT_INCONSISTENT:
        return LABEL_bad_certificate;
    }
    return LABEL_other;
}

bool verify_cert(struct verifier *verifier, uint32_t from, enum cert_verdict verdict,
                 const char *what)
{
    peers_checked(verifier->peers, from);
    if (verdict == CERT_OK)
        return true;
    if (verdict == CERT_BAD_SIGNATURE) {
        misbehaviour_bad_signature(verifier->misbehaviour, from);
        peers_forged(verifier->peers, from);
    }
    peers_refuse(verifier->peers, from, label_of(verdict), what);
    return false;
}

/* Most certificates that come are the one held already, signed by a few others. */
static enum cert_verdict check_qc(const struct verifier *verifier, const struct qc *qc)
{
    return qc_verify_beside(core_set(verifier->driver->core), qc,
                            core_high_qc(verifier->driver->core));
}

bool verify_qc(struct verifier *verifier, uint32_t from, struct span bytes, struct qc *ret_qc)
{
    return verify_cert(verifier, from, qc_decode(bytes, ret_qc), "qc") &&
           peers_is_of_epoch(verifier->peers, from, ret_qc->rank.epoch) &&
           verify_cert(verifier, from, check_qc(verifier, ret_qc), "qc");
}

static bool decode_header(const struct verifier *verifier, struct span bytes,
                          struct wire_header *header)
{
    return wire_decode_as(WIRE_header, bytes, header) == WIRE_OK &&
           hash_eq(&header->chain, &verifier->roster->genesis->chain) &&
           header->author < VALIDATORS_MAX;
}

static bool decode_entry(const struct wire_proposal *message, struct entry *ret_entry)
{
    ret_entry->kind = ENTRY_NONE;
    return message->entry.size == 0 || entry_decode(message->entry, ret_entry) == CERT_OK;
}

bool verify_proposal_form(const struct verifier *verifier, const struct wire_proposal *message,
                          struct proposal *ret_proposal)
{
    size_t n = message->bundles.size / sizeof(struct hash);

    if (!decode_header(verifier, message->header, &ret_proposal->header) ||
        !decode_entry(message, &ret_proposal->entry) ||
        qc_decode(message->justify, &ret_proposal->justify) != CERT_OK)
        return false;
    ret_proposal->id = hash_bytes(message->header);
    ret_proposal->is_payload_empty = n == 0;
    struct hash justify = qc_digest(&ret_proposal->justify);
    struct hash entry = entry_digest(&ret_proposal->entry);
    struct hash root = merkle_root_of_hashes((const struct hash *)message->bundles.data, n);
    return hash_eq(&justify, &ret_proposal->header.justify) &&
           hash_eq(&entry, &ret_proposal->header.entry) &&
           hash_eq(&root, &ret_proposal->header.payload_root);
}

/* False: it is no validator of this epoch. */
static bool author_check_of(const struct verifier *verifier, const struct wire_proposal *message,
                            const struct proposal *proposal, struct author_check *ret_check)
{
    const struct validator_set *set = core_set(verifier->driver->core);

    if (proposal->header.rank.epoch != set->epoch || proposal->header.author >= set->n)
        return false;
    ret_check->check = set->check;
    ret_check->key = set->keys[proposal->header.author];
    ret_check->signature = message->signature;
    ret_check->size = statement_proposal(&set->chain, &proposal->id, ret_check->statement);
    return true;
}

static bool verify_author(const struct verifier *verifier, const struct wire_proposal *message,
                          const struct proposal *proposal)
{
    struct author_check check;

    return author_check_of(verifier, message, proposal, &check) &&
           check.check(&check.key, span_of(check.statement, check.size), &check.signature);
}

bool verify_author_later(const struct verifier *verifier, const struct wire_proposal *message,
                         const struct proposal *proposal)
{
    struct author_check check;
    bool is_author = author_check_of(verifier, message, proposal, &check);

    if (is_author)
        author_checks_add(verifier->author_checks, &check);
    return is_author;
}

/* Checks a certificate that a proposal cites. The author signed the proposal and is responsible
 * for it. */
static bool verify_cited(struct verifier *verifier, uint32_t from,
                         const struct wire_proposal *message, struct span certificate,
                         enum cert_verdict verdict)
{
    if (verdict == CERT_OK)
        return true;
    misbehaviour_cited(verifier->misbehaviour, message, certificate);
    peers_forged(verifier->peers, from);
    peers_refuse(verifier->peers, from, label_of(verdict), "a certificate that a proposal cites");
    return false;
}

bool verify_proposal(struct verifier *verifier, uint32_t from, const struct wire_proposal *message,
                     struct proposal *ret_proposal)
{
    const struct validator_set *set = core_set(verifier->driver->core);

    if (!verify_proposal_form(verifier, message, ret_proposal)) {
        peers_refuse(verifier->peers, from, LABEL_malformed, "proposal");
        return false;
    }
    if (!peers_is_of_epoch(verifier->peers, from, ret_proposal->header.rank.epoch))
        return false;
    if (ret_proposal->header.rules_version != set->rules) {
        peers_refuse(verifier->peers, from, LABEL_malformed, "proposal by other rules");
        return false;
    }
    peers_checked(verifier->peers, from);
    if (!verify_author(verifier, message, ret_proposal)) {
        misbehaviour_bad_signature(verifier->misbehaviour, from);
        peers_forged(verifier->peers, from);
        peers_refuse(verifier->peers, from, LABEL_bad_signature, "proposal");
        return false;
    }
    misbehaviour_saw_proposal(verifier->misbehaviour, &ret_proposal->header, message);
    if (!verify_cited(verifier, from, message, message->justify,
                      check_qc(verifier, &ret_proposal->justify)))
        return false;
    return ret_proposal->entry.kind == ENTRY_NONE ||
           verify_cited(verifier, from, message, message->entry,
                        entry_verify(set, &ret_proposal->entry));
}

enum apm_err verify_start(struct verifier *verifier)
{
    return author_checks_start(&verifier->author_checks);
}

void verify_stop(struct verifier *verifier)
{
    author_checks_stop(&verifier->author_checks);
}

bool verify_authors_now(struct verifier *verifier)
{
    return author_checks_finish(verifier->author_checks);
}
