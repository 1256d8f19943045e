#include "services/libapm2/confirm/proof_witness.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/libapm2/base/failure.h"
#include "common/platform/json/json_field.h"

/* Between questions while the answers differ. A holder may change quickly, a record never. */
constexpr unsigned PRESENT_AGAIN_MS = 100;
constexpr unsigned RECORD_AGAIN_MS = 1000;

json_t *proof_question_args(const struct proof_question *question)
{
    const struct claim *claim = &question->claim;

    switch (claim->kind) {
    case CLAIM_LEASE:
        return json_pack("{s:b, s:s, s:s, s:s}", "party", question->with_party, "namespace",
                         claim->space, "resource", claim->resource, "nonce", claim->nonce);
    case CLAIM_OBJECT:
        return json_pack("{s:b, s:b, s:s, s:s, s:s}", "party", question->with_party, "votes",
                         !question->without_voters, "namespace", claim->space, "name",
                         claim->object.name, "nonce", claim->nonce);
    case CLAIM_RECORD:
        return json_pack("{s:b, s:s, s:I, s:b}", "party", question->with_party, "namespace",
                         claim->space, "seq", (json_int_t)claim->seq, "by_number",
                         question->by_number);
    case CLAIM_BUNDLE:
        break;
    }
    return json_pack("{s:b, s:s}", "party", question->with_party, "bundle",
                     hash_to_text(&claim->subject).text);
}

static bool is_about(const struct claim *claim, const struct claim *asked)
{
    if (claim->kind != asked->kind)
        return false;
    if (claim->kind == CLAIM_BUNDLE)
        return hash_eq(&claim->subject, &asked->subject);
    return strcmp(claim->space, asked->space) == 0 && claim->seq == asked->seq &&
           strcmp(claim->resource, asked->resource) == 0 &&
           strcmp(claim->object.name, asked->object.name) == 0 &&
           strcmp(claim->nonce, asked->nonce) == 0;
}

/* A stored record is final, so it needs no quorum. Only its absence has to be current. */
struct fanout_query proof_witness_query(const struct proof_witness *witness,
                                        const struct proof_question *question)
{
    if (witness->unchecked != nullptr)
        return fanout_query_of(
            "epochs", json_pack("{s:I}", "after", (json_int_t)lineage_newest(&witness->epochs)));
    json_t *args = proof_question_args(question);
    bool is_final = !claim_is_of_present(&question->claim);
    const char *verb = question->claim.kind == CLAIM_LEASE ? "lease_proof" : "object_proof";

    if (is_final && !witness->asks_current)
        MUST(json_object_set_new(args, "stale", json_true()) == 0);
    if (is_final && witness->certificate != nullptr)
        MUST(json_object_set_new(args, "certificate", json_string(witness->certificate)) == 0);
    return fanout_query_of(is_final ? "record_proof" : verb, args);
}

static uint64_t fail(struct proof_witness *witness)
{
    witness->has_failed = true;
    proof_destroy(&witness->unchecked);
    return CLOCK_NEVER;
}

/* ---- signed claims ---- */

static bool holds_under(const struct proof *proof, const struct lineage *lineage)
{
    const struct lineage_epoch *epoch = lineage_find(lineage, proof->epoch);

    return epoch != nullptr && claim_verify((struct claim_signers){&epoch->set, epoch->ids},
                                            &proof->claim, proof->signatures, 1, 1) == PROOF_VALID;
}

const struct lineage *proof_witness_lineage(const struct proof_witness *witness,
                                            const struct apm2_cluster *cluster)
{
    return witness->epochs.n > 0 ? &witness->epochs : &cluster->lineage;
}

/* All peers are asked again at the same moments, so that they see the same holder. */
static uint64_t take_claim(struct proof_witness *witness, const struct proof_question *question,
                           uint64_t now_ms)
{
    uint64_t every_ms = claim_is_of_present(&question->claim) ? PRESENT_AGAIN_MS : RECORD_AGAIN_MS;

    proof_destroy(&witness->answer);
    witness->answer = witness->unchecked;
    witness->unchecked = nullptr;
    witness->refusal = (struct apm2_error_detail){"", ""};
    every_ms += engine_peers(question->owner->engine)->distance_ms / 2;
    return now_ms + every_ms - (now_ms - question->began_ms) % every_ms;
}

/* The cache may hold an epoch that a recovery has cut since, so a peer tells all from genesis. */
static uint64_t check(struct proof_witness *witness, const struct proof_question *question,
                      uint64_t now_ms)
{
    const struct apm2_cluster *cluster = question->owner->engine->cluster;

    if (holds_under(witness->unchecked, proof_witness_lineage(witness, cluster)))
        return take_claim(witness, question, now_ms);
    if (witness->epochs.n == 0) {
        proof_destroy(&witness->answer); /* it rests on the cache */
        lineage_init(&witness->epochs, cluster->genesis);
    }
    return lineage_newest(&witness->epochs) < witness->unchecked->epoch ? now_ms : fail(witness);
}

/* An object's value comes beside the claim, which has its digest. */
static bool take_value(struct proof *proof, const json_t *hex)
{
    size_t size = json_string_length(hex) / 2;

    if (proof->claim.object.revision == 0) {
        proof->content = span_of(nullptr, 0);
        return true;
    }
    if (!json_is_string(hex) || size > OBJECT_VALUE_MAX)
        return false;
    MUST(proof->n_blobs < PROOF_BLOBS_MAX);
    uint8_t *value = proof->blobs[proof->n_blobs++] = mem_new(size + 1, 1);
    if (!hex_decode(json_string_value(hex), size, value))
        return false;
    proof->content = span_of(value, size);
    const struct hash digest = hash_bytes(proof->content);
    return hash_eq(&digest, &proof->claim.object.value);
}

/* Another validator's answer, passed on, may be from an earlier question with the same nonce. */
static bool read_answer(struct proof_witness *witness, const struct proof_question *question,
                        const json_t *body)
{
    const char *node = engine_peers(question->owner->engine)->by_peer[witness->peer]->node;
    struct proof *proof = proof_from_json(json_object_get(body, "signed"), nullptr);

    witness->unchecked = proof;
    proof_destroy(&witness->certified);
    witness->certified = proof_from_json(json_object_get(body, "certified"), nullptr);
    return proof != nullptr && proof->n_signatures == 1 &&
           strcmp(proof->signatures[0].validator, node) == 0 &&
           is_about(&proof->claim, &question->claim) &&
           take_value(proof, json_object_get(body, "value"));
}

static bool read_epochs(struct proof_witness *witness, const json_t *body)
{
    uint32_t n_before = witness->epochs.n;

    lineage_read(&witness->epochs, json_object_get(body, "proofs"));
    return witness->epochs.n > n_before;
}

/* ---- refusals ---- */

static uint64_t hear_refusal(struct proof_witness *witness, const struct proof_question *question,
                             const struct apm2_error_detail *detail, uint64_t now_ms)
{
    const struct refusal refusal = refusal_in(detail);
    bool is_absent = refusal.err == APM_ERR_NOT_FOUND || refusal.err == APM_ERR_PRUNED;

    if (is_absent && !claim_is_of_present(&question->claim) && !witness->asks_current) {
        witness->asks_current = true;
        return now_ms;
    }
    witness->refusal = *detail;
    witness->asks_current &= is_absent;
    return fail(witness);
}

uint64_t proof_witness_hear(struct proof_witness *witness, const struct proof_question *question,
                            const struct request *reply, uint64_t now_ms)
{
    if (reply->answer == nullptr)
        return hear_refusal(witness, question, &reply->receipt.detail, now_ms);
    json_t *body = answer_read(reply->answer);
    const bool is_claim = witness->unchecked == nullptr;
    bool is_sound = is_claim ? read_answer(witness, question, body) : read_epochs(witness, body);
    json_decref(body);
    return is_sound ? check(witness, question, now_ms) : fail(witness);
}

void proof_witness_distrust(struct proof_witness *witness)
{
    proof_destroy(&witness->answer);
    proof_destroy(&witness->certified);
    (void)fail(witness);
}

void proof_witness_share_epochs(struct proof_witness *witness, struct apm2_cluster *cluster)
{
    if (witness->epochs.n == 0 ||
        lineage_newest(&witness->epochs) < lineage_newest(&cluster->lineage))
        return;
    lineage_release(&cluster->lineage);
    cluster->lineage = witness->epochs;
    witness->epochs = (struct lineage){.n = 0};
}

void proof_witness_release(struct proof_witness *witness)
{
    proof_witness_distrust(witness);
    lineage_release(&witness->epochs);
}
