#include "common/pure/state/state_certificate.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/approval.h"

size_t statement_state(const struct hash *chain, uint64_t epoch, const struct hash *id,
                       uint8_t out[STATEMENT_BYTES_MAX])
{
    uint8_t number[8];

    u64_to_bytes(number, epoch);
    const struct span parts[] = {span_of(number, sizeof(number)), hash_span(id)};
    const struct hash content = hash_tagged("apm2/certified-state/1", parts, N_ELEMENTS(parts));
    approval_statement(chain, &content, out);
    return APPROVAL_STATEMENT_BYTES;
}

enum cert_verdict state_signature_verify(const struct validator_set *set, uint32_t signer,
                                         const struct hash *id, const struct sig *signature)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_state(&set->chain, set->epoch, id, statement);

    if (signer >= set->n)
        return CERT_STRANGER;
    return set->check(&set->keys[signer], span_of(statement, size), signature) ? CERT_OK
                                                                               : CERT_BAD_SIGNATURE;
}

enum cert_verdict state_certificate_verify(const struct validator_set *set,
                                           const struct state_certificate *certificate,
                                           const struct state_manifest *manifest)
{
    uint8_t statement[STATEMENT_BYTES_MAX];

    if (certificate->epoch != set->epoch)
        return CERT_WRONG_EPOCH;
    if (!hash_eq(&certificate->id, &manifest->id) || !hash_eq(&manifest->chain, &set->chain))
        return CERT_INCONSISTENT;
    size_t size = statement_state(&set->chain, set->epoch, &manifest->id, statement);
    return quorum_verify(set, certificate->signers, certificate->sigs, span_of(statement, size));
}

size_t state_certificate_encode(const struct state_certificate *certificate,
                                uint8_t out[STATE_CERTIFICATE_BYTES_MAX])
{
    uint8_t sigs[VALIDATORS_MAX * sizeof(struct sig)];
    const struct wire_state_certificate record = {
        .epoch = certificate->epoch,
        .state = certificate->id,
        .signers = certificate->signers,
        .sigs = span_of(sigs, sigs_pack(certificate->signers, certificate->sigs, sigs)),
    };
    size_t size = wire_encode(WIRE_state_certificate, &record, out, STATE_CERTIFICATE_BYTES_MAX);

    MUST(size > 0);
    return size;
}

enum cert_verdict state_certificate_decode(struct span bytes,
                                           struct state_certificate *ret_certificate)
{
    struct wire_state_certificate record;

    if (wire_decode_as(WIRE_state_certificate, bytes, &record) != WIRE_OK ||
        record.sigs.size != (size_t)__builtin_popcountll(record.signers) * sizeof(struct sig))
        return CERT_MALFORMED;
    *ret_certificate = (struct state_certificate){
        .epoch = record.epoch, .id = record.state, .signers = record.signers};
    sigs_unpack(record.signers, record.sigs.data, ret_certificate->sigs);
    return CERT_OK;
}
