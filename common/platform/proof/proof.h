/*
 * proof - a claim with its evidence, which anybody can check with genesis alone (docs/proofs.md).
 *
 * The evidence is either the signatures of f + 1 validators (claim.h) or a quorum's certificate
 * (inclusion.h). The file has no member that the checks ignore, and each value has one spelling.
 *
 * A proof takes about 18 KB beside its blobs.
 */
#ifndef APM2_PROOF_H
#define APM2_PROOF_H

#include "common/platform/keys/lineage.h"
#include "common/platform/os/buf.h"
#include "common/pure/proof/inclusion.h"

#define PROOF_FORMAT "apm2-proof/1"
/* Only for the proof of a lease that names its party. */
#define PROOF_FORMAT_WITH_PARTY "apm2-proof/2"
/* Only for other proofs that name a party. */
#define PROOF_FORMAT_WITH_PARTIES "apm2-proof/3"
#define PROOF_FILE_BYTES_MAX (16u * MIB)
/* Every JSON reader holds these exactly, and every calendar knows the year 9999. */
#define PROOF_NUMBER_MAX ((UINT64_C(1) << 53) - 1)
#define PROOF_TIME_MAX_MS UINT64_C(253402300799999)

/* A node sends a proof's content in pieces of this size. */
#define PROOF_PIECE_BYTES (512u * KIB)

#define PROOF_BLOBS_MAX 6u

struct proof {
    struct hash chain;
    uint64_t epoch;
    struct claim claim;
    bool has_certificate; /* instead of signatures */
    struct inclusion inclusion;
    uint32_t n_signatures;
    struct claim_signature signatures[VALIDATORS_MAX];
    struct span content; /* the bundle, the derived event or the value; empty: none */
    json_t *epochs;      /* owned, as lineage.h lists them; nullptr: none */

    uint8_t *blobs[PROOF_BLOBS_MAX]; /* what the spans of a proof that was read point to */
    uint32_t n_blobs;
};

/* nullptr is fine. */
void proof_destroy(struct proof **proof);

/* ---- JSON ---- */

/* Checks the form only. nullptr: it is malformed, and ret_detail says where. */
struct proof *proof_from_json(const json_t *json, struct error_detail *ret_detail);
json_t *proof_to_json(const struct proof *proof);
/* The file's text, to be freed with free(). */
char *proof_to_text(const struct proof *proof);

/* The claim's member of the file: "lease", "object", "record" or "bundle", and its value. */
const char *proof_claim_name(enum claim_kind kind);
json_t *proof_claim_json(const struct claim *claim);
const char *proof_format_of(const struct claim *claim);
const char *proof_state_name(enum claim_state state);
/* "98 APPLIED, 1 LEASE_CONFLICT, 1 APPLIED". */
json_t *proof_outcomes_json(const struct claim *claim);

json_t *proof_base64_json(struct span bytes);
/* Appends the bytes. False: the value is not canonical base64, or they do not fit. */
bool proof_base64_read(const json_t *value, struct buf *ret_bytes);

/* ---- checks ---- */

/* The signatures or the certificate, by the validators of the proof's epoch. */
enum proof_verdict proof_check_evidence(const struct proof *proof,
                                        const struct lineage_epoch *epoch);

/* What the content says of the claim, as a new reference. nullptr: it is not the claim's. */
json_t *proof_content_json(const struct proof *proof);

/* What the verifier demands beyond a sound proof. */
struct proof_demands {
    const char *nonce; /* nullptr: any, or none */
    uint64_t min_epoch;
};

/* Checks a file's bytes, in any encoding that text.h knows. Returns the report, a new reference
 * with "valid" and "sentence", and either "cause" or what is proven. */
json_t *proof_verify(struct span text, const struct genesis *genesis,
                     const struct proof_demands *demands);

/* ---- reports ---- */

/* `content`: of proof_content_json, borrowed; or nullptr. The proof's epoch is the lineage's last.
 */
json_t *proof_report_valid(const struct proof *proof, const struct lineage *lineage,
                           json_t *content);
/* `detail` follows the verdict's text, unless it is empty. */
json_t *proof_report_invalid(enum proof_verdict verdict, const char *detail);

/* Appends `before` and the time in UTC, up to PROOF_TIME_MAX_MS. */
void proof_say_time(struct buf *out, const char *before, uint64_t time_ms);

#endif
