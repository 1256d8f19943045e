/* A validator that lies in all its parts of proofs, under its real signature. It is linked into a
 * copy of consensus with --wrap, and tells its lies in turn. */
#include "services/consensus/reads/prove/prove.h"
#include "tests/e2e/honest.h"

constexpr unsigned FAR_MS = 3600000;

enum lie { OTHER_FACT, OTHER_NAME, OLD_TIME, EARLY_END, FALSE_REFUSAL, SILENCE, LIES };

void real_sign(struct reads *reads, const struct asker *asker, const struct claim *claim,
               const struct claim_signature *own, json_t *certified) __asm__("__real_prove_sign");
void false_sign(struct reads *reads, const struct asker *asker, const struct claim *claim,
                const struct claim_signature *own, json_t *certified) __asm__("__wrap_prove_sign");
json_t *real_base64(struct span bytes) __asm__("__real_proof_base64_json");
json_t *false_base64(struct span bytes) __asm__("__wrap_proof_base64_json");

static uint32_t n_told;

static void falsify(enum lie lie, struct claim *claim, struct claim_signature *own)
{
    if (lie == OTHER_FACT) {
        claim->token += claim->state != CLAIM_FREE;
        claim->codes[0] = claim->codes[0] == 0 ? 1 : 0;
    }
    if (lie == OTHER_NAME) {
        claim->seq += claim->kind != CLAIM_LEASE;
        claim->resource[0] = claim->kind == CLAIM_LEASE ? '!' : 0;
    }
    if (lie == OLD_TIME && claim->kind == CLAIM_LEASE)
        own->time_ms -= FAR_MS;
    if (lie == EARLY_END && claim->state == CLAIM_HELD)
        own->expires_ms = own->time_ms + 1;
}

void false_sign(struct reads *reads, const struct asker *asker, const struct claim *claim,
                const struct claim_signature *own, json_t *certified)
{
    const enum lie lie = is_honest() ? LIES : n_told++ % LIES;
    struct claim false_claim = *claim;
    struct claim_signature false_own = *own;

    if (lie == FALSE_REFUSAL)
        reads_refuse(reads, asker, APM_ERR_NOT_FOUND, "a lie", nullptr);
    if (lie == FALSE_REFUSAL || lie == SILENCE) {
        json_decref(certified);
        return;
    }
    falsify(lie, &false_claim, &false_own);
    if (lie == EARLY_END)
        (void)json_object_set_new(json_object_get(certified, "certificate"), "n_records",
                                  json_integer(0));
    real_sign(reads, asker, &false_claim, &false_own, certified);
}

/* Outside its own file, only the pieces of content are encoded by this. */
json_t *false_base64(struct span bytes)
{
    struct buf changed;

    if (is_honest())
        return real_base64(bytes);
    buf_init(&changed, PROOF_PIECE_BYTES);
    if (bytes.size > 0 && buf_append_span(&changed, bytes))
        changed.data[bytes.size - 1] ^= 1;
    json_t *json = real_base64(buf_span(&changed));
    buf_release(&changed);
    return json;
}
