/* Epoch proofs to and from records. One form each: what a kind does not use is empty. */
#include "common/pure/cert/epoch_proof.h"

static size_t t0_sigs_pack(const struct recovery *recovery, uint8_t *out)
{
    size_t size = 0;

    for (uint32_t i = 0; i < T0_KEYS_MAX; i++) {
        if ((recovery->signers >> i & 1) == 0)
            continue;
        memcpy(out + size, recovery->sigs[i].b, sizeof(recovery->sigs[i].b));
        size += sizeof(recovery->sigs[i].b);
    }
    return size;
}

static size_t recovery_encode(const struct recovery *recovery, uint8_t *out, size_t capacity)
{
    uint8_t sigs[T0_KEYS_MAX * sizeof(struct sig)];
    const struct wire_recovery record = {
        .epoch = recovery->epoch,
        .height = recovery->height,
        .block = recovery->block,
        .state_root = recovery->state_root,
        .set = recovery->set,
        .reason = span_of(recovery->reason, recovery->reason_size),
        .signers = recovery->signers,
        .sigs = span_of(sigs, t0_sigs_pack(recovery, sigs)),
    };

    return wire_encode(WIRE_recovery, &record, out, capacity);
}

static bool recovery_decode(struct span bytes, struct recovery *ret_recovery)
{
    struct wire_recovery record;

    if (wire_decode_as(WIRE_recovery, bytes, &record) != WIRE_OK ||
        record.signers >> T0_KEYS_MAX != 0 ||
        record.sigs.size != (size_t)__builtin_popcountll(record.signers) * sizeof(struct sig))
        return false;
    *ret_recovery = (struct recovery){
        .epoch = record.epoch,
        .height = record.height,
        .block = record.block,
        .state_root = record.state_root,
        .set = record.set,
        .reason_size = (uint32_t)record.reason.size,
        .signers = record.signers,
    };
    memcpy(ret_recovery->reason, record.reason.data, record.reason.size);
    const uint8_t *at = record.sigs.data;
    for (uint64_t left = record.signers; left != 0; left &= left - 1, at += sizeof(struct sig))
        memcpy(ret_recovery->sigs[__builtin_ctzll(left)].b, at, sizeof(struct sig));
    return true;
}

static size_t encode_plain(const struct epoch_proof *proof, uint8_t *out, size_t capacity)
{
    uint8_t root[HEADER_BYTES_MAX], path[EPOCH_PATH_MAX][HEADER_BYTES_MAX];
    uint8_t certificate[QC_BYTES_MAX];
    struct span items[EPOCH_PATH_MAX];
    struct wire_epoch_proof record = {
        .kind = (uint64_t)proof->kind,
        .path = {.items = items},
        .members = span_of(proof->next.list, proof->next.n * sizeof(proof->next.list[0])),
        .rules = proof->next.rules,
        .newcomer = proof->next.newcomer,
    };

    if (proof->kind == EPOCH_PROOF_NONE || proof->n_path > EPOCH_PATH_MAX)
        return 0;
    record.certificate.data = certificate;
    if (proof->kind == EPOCH_PROOF_RECOVERY) {
        record.certificate.size =
            recovery_encode(&proof->recovery, certificate, sizeof(certificate));
    } else {
        record.root = span_of(root, header_encode(&proof->root, root));
        record.path.n = proof->n_path;
        for (uint32_t i = 0; i < proof->n_path; i++)
            items[i] = span_of(path[i], header_encode(&proof->path[i], path[i]));
        record.certificate.size =
            commit_proof_encode(&proof->proof, certificate, sizeof(certificate));
    }
    if (record.certificate.size == 0)
        return 0;
    return wire_encode(WIRE_epoch_proof, &record, out, capacity);
}

size_t epoch_proof_encode(const struct epoch_proof *proof, uint8_t *out, size_t capacity)
{
    uint8_t bytes[EPOCH_PROOF_BYTES_MAX];
    const struct t0_set *t0 = &proof->next.t0;

    if (t0->n == 0)
        return encode_plain(proof, out, capacity);
    const struct wire_root_epoch_proof record = {
        .proof = span_of(bytes, encode_plain(proof, bytes, sizeof(bytes))),
        .threshold = t0->threshold,
        .keys = span_of(t0->keys, t0->n * sizeof(t0->keys[0])),
    };
    return record.proof.size > 0 ? wire_encode(WIRE_root_epoch_proof, &record, out, capacity) : 0;
}

static bool path_decode(const struct blobs *blobs, struct epoch_proof *proof)
{
    struct span bytes;
    size_t cursor = 0;

    for (proof->n_path = 0; blobs_next(blobs, &cursor, &bytes); proof->n_path++)
        if (proof->n_path == EPOCH_PATH_MAX ||
            wire_decode_as(WIRE_header, bytes, &proof->path[proof->n_path]) != WIRE_OK)
            return false;
    return true;
}

static bool commit_decode(const struct wire_epoch_proof *record, struct epoch_proof *proof)
{
    return wire_decode_as(WIRE_header, record->root, &proof->root) == WIRE_OK &&
           path_decode(&record->path, proof) &&
           commit_proof_decode(record->certificate, &proof->proof) == CERT_OK;
}

/* Takes the T0 keys off, if there are any. Returns the rest. */
static struct span root_decode(struct span bytes, struct t0_set *ret_t0)
{
    struct wire_root_epoch_proof record;

    *ret_t0 = (struct t0_set){.n = 0};
    if (wire_decode_as(WIRE_root_epoch_proof, bytes, &record) != WIRE_OK)
        return bytes;
    if (record.keys.size == 0 || record.threshold > T0_KEYS_MAX)
        return span_of(nullptr, 0);
    ret_t0->threshold = (uint32_t)record.threshold;
    ret_t0->n = (uint32_t)(record.keys.size / sizeof(struct key));
    memcpy(ret_t0->keys, record.keys.data, record.keys.size);
    return record.proof;
}

enum cert_verdict epoch_proof_decode(struct span whole, struct epoch_proof *ret_proof)
{
    const struct span bytes = root_decode(whole, &ret_proof->next.t0);
    struct wire_epoch_proof record;

    ret_proof->n_path = 0; /* a recovery has none */
    if (wire_decode_as(WIRE_epoch_proof, bytes, &record) != WIRE_OK || record.members.size == 0 ||
        record.members.size % MEMBER_BYTES != 0 || record.newcomer > VALIDATORS_MAX)
        return CERT_MALFORMED;
    if (record.kind == EPOCH_PROOF_COMMIT) {
        if (!commit_decode(&record, ret_proof))
            return CERT_MALFORMED;
    } else if (record.kind != EPOCH_PROOF_RECOVERY || record.root.size != 0 || record.path.n != 0 ||
               !recovery_decode(record.certificate, &ret_proof->recovery)) {
        return CERT_MALFORMED;
    }
    ret_proof->kind = (enum epoch_proof_kind)record.kind;
    ret_proof->next.n = (uint32_t)(record.members.size / MEMBER_BYTES);
    memcpy(ret_proof->next.list, record.members.data, record.members.size);
    ret_proof->next.rules = record.rules;
    ret_proof->next.newcomer = (uint32_t)record.newcomer;
    return CERT_OK;
}
