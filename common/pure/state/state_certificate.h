/*
 * state_certificate - the signatures with which a quorum of one epoch vouches for a saved state.
 *
 * Pure. A validator signs the epoch and the state's id. Signers of released versions and of other
 * makes end at an unknown tag, so the statement has the form of an approval (approval.h). Its
 * content is hashed with a tag of its own, and that of an event with another: neither signature can
 * count as the other.
 */
#ifndef APM2_STATE_CERTIFICATE_H
#define APM2_STATE_CERTIFICATE_H

#include "common/pure/cert/cert.h"
#include "common/pure/state/state_manifest.h"

#define STATE_CERTIFICATE_BYTES_MAX QC_BYTES_MAX

/* Signatures stand at their signer's index, as in struct qc. */
struct state_certificate {
    uint64_t epoch; /* of the signers; it may be later than that of the state's block */
    struct hash id;
    uint64_t signers;
    struct sig sigs[VALIDATORS_MAX];
};

/* Returns the length written. */
size_t statement_state(const struct hash *chain, uint64_t epoch, const struct hash *id,
                       uint8_t out[STATEMENT_BYTES_MAX]);

/* One validator's signature in the epoch of the set. */
enum cert_verdict state_signature_verify(const struct validator_set *set, uint32_t signer,
                                         const struct hash *id, const struct sig *signature);

/* Does a quorum of this set vouch for this very manifest? INCONSISTENT: the certificate is that of
 * another state, or the manifest that of another chain. */
enum cert_verdict state_certificate_verify(const struct validator_set *set,
                                           const struct state_certificate *certificate,
                                           const struct state_manifest *manifest);

/* Returns the length of the state_certificate record. */
size_t state_certificate_encode(const struct state_certificate *certificate,
                                uint8_t out[STATE_CERTIFICATE_BYTES_MAX]);
/* CERT_OK or CERT_MALFORMED. */
enum cert_verdict state_certificate_decode(struct span bytes,
                                           struct state_certificate *ret_certificate);

#endif
