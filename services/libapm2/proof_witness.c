#include "services/libapm2/proof_witness.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/libapm2/opinion.h"

/* A node gives up on a read after 4 s. */
#define OVERDUE_MS RETRY_PATIENCE_MS
#define PAUSE_MIN_MS 5u
#define PAUSE_MAX_MS 500u
/* Between questions while the answers differ. A holder may change quickly, a record never. */
#define PRESENT_AGAIN_MS 100u
#define RECORD_AGAIN_MS 1000u

json_t *proof_question_args(const struct proof_question *question)
{
    const struct claim *claim = &question->claim;

    switch (claim->kind) {
    case CLAIM_LEASE:
        return json_pack("{s:s, s:s, s:s}", "namespace", claim->space, "resource", claim->resource,
                         "nonce", claim->nonce);
    case CLAIM_OBJECT:
        return json_pack("{s:s, s:s, s:s}", "namespace", claim->space, "name", claim->object.name,
                         "nonce", claim->nonce);
    case CLAIM_RECORD:
        return json_pack("{s:s, s:I}", "namespace", claim->space, "seq", (json_int_t)claim->seq);
    case CLAIM_BUNDLE:
        break;
    }
    return json_pack("{s:s}", "bundle", hash_to_text(&claim->subject).text);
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

static void send(struct proof_witness *witness, const struct proof_question *question,
                 const char *verb, json_t *args)
{
    witness->request = request_question_json(question->owner, verb, args, REQUEST_ONCE);
    witness->request->seat = witness->seat;
}

/* A stored record is final, so it needs no quorum. Only its absence has to be current. */
static void ask(struct proof_witness *witness, const struct proof_question *question)
{
    json_t *args = proof_question_args(question);
    bool is_final = !claim_is_of_present(&question->claim);
    const char *verb = question->claim.kind == CLAIM_LEASE ? "lease_proof" : "object_proof";

    if (is_final && !witness->asks_current)
        MUST(json_object_set_new(args, "stale", json_true()) == 0);
    if (is_final && witness->certificate != NULL)
        MUST(json_object_set_new(args, "certificate", json_string(witness->certificate)) == 0);
    send(witness, question, is_final ? "record_proof" : verb, args);
}

static void pause_after_failure(struct proof_witness *witness, uint64_t now_ms)
{
    proof_destroy(&witness->unchecked);
    witness->ask_ms = now_ms + retry_pause_ms(PAUSE_MIN_MS, witness->n_failures++, PAUSE_MAX_MS);
}

static void fail(struct proof_witness *witness, uint64_t now_ms)
{
    witness->has_failed = true;
    pause_after_failure(witness, now_ms);
}

/* ---- signed claims ---- */

static bool holds_under(const struct proof *proof, const struct lineage *lineage)
{
    const struct lineage_epoch *epoch = lineage_find(lineage, proof->epoch);

    return epoch != NULL && claim_verify((struct claim_signers){&epoch->set, epoch->ids},
                                         &proof->claim, proof->signatures, 1, 1) == PROOF_VALID;
}

const struct lineage *proof_witness_lineage(const struct proof_witness *witness,
                                            const struct apm2_cluster *cluster)
{
    return witness->epochs.n > 0 ? &witness->epochs : &cluster->lineage;
}

/* All seats are asked again at the same moments, so that they see the same holder. */
static void accept(struct proof_witness *witness, const struct proof_question *question,
                   uint64_t now_ms)
{
    uint64_t every_ms = claim_is_of_present(&question->claim) ? PRESENT_AGAIN_MS : RECORD_AGAIN_MS;

    proof_destroy(&witness->answer);
    witness->answer = witness->unchecked;
    witness->unchecked = NULL;
    witness->refusal = (struct apm2_error_detail){"", ""};
    witness->ask_ms = now_ms + every_ms - (now_ms - question->began_ms) % every_ms;
}

/* The cache may hold an epoch that a recovery has cut since, so a seat tells all from genesis. */
static void check(struct proof_witness *witness, const struct proof_question *question,
                  uint64_t now_ms)
{
    const struct apm2_cluster *cluster = question->owner->engine->cluster;

    if (holds_under(witness->unchecked, proof_witness_lineage(witness, cluster))) {
        accept(witness, question, now_ms);
        return;
    }
    if (witness->epochs.n == 0) {
        proof_destroy(&witness->answer); /* it rests on the cache */
        lineage_init(&witness->epochs, cluster->genesis);
    }
    uint64_t newest = lineage_newest(&witness->epochs);
    if (newest < witness->unchecked->epoch)
        send(witness, question, "epochs", json_pack("{s:I}", "after", (json_int_t)newest));
    else
        fail(witness, now_ms);
}

/* An object's value comes beside the claim, which has its digest. */
static bool take_value(struct proof *proof, const json_t *hex)
{
    size_t size = json_string_length(hex) / 2;

    if (proof->claim.object.revision == 0) {
        proof->content = span_of(NULL, 0);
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
    const char *node = panel_seat_node(question->owner->engine->panel, witness->seat);
    struct proof *proof = proof_from_json(json_object_get(body, "signed"), NULL);

    witness->unchecked = proof;
    proof_destroy(&witness->certified);
    witness->certified = proof_from_json(json_object_get(body, "certified"), NULL);
    return proof != NULL && proof->n_signatures == 1 &&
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

static bool is_error(const struct apm2_error_detail *detail, enum apm_err err)
{
    return strcmp(detail->error, apm_err_name(err)) == 0;
}

static void hear_refusal(struct proof_witness *witness, const struct proof_question *question,
                         const struct request *request, uint64_t now_ms)
{
    const struct apm2_error_detail *detail = &request->receipt.detail;
    bool is_absent = is_error(detail, APM_ERR_NOT_FOUND) || is_error(detail, APM_ERR_PRUNED);

    if (request->receipt.fate != APM2_FATE_REFUSED ||
        request->key_changes != question->owner->engine->key.n_changes) {
        pause_after_failure(witness, now_ms); /* not connected yet, silent, or with an old key */
    } else if (is_absent && !claim_is_of_present(&question->claim) && !witness->asks_current) {
        witness->asks_current = true;
    } else {
        witness->refusal = *detail;
        witness->asks_current &= is_absent;
        /* Nodes up to 0.1.1 say this of every question that they do not know. */
        if (is_error(detail, APM_ERR_DENIED) && strstr(detail->text, "only on the node's host"))
            (void)apm2_fail(&witness->refusal, APM_ERR_PROGRAM_TOO_OLD,
                            "the validators run a version without proofs: upgrade them first");
        fail(witness, now_ms);
    }
}

static void hear(struct proof_witness *witness, const struct proof_question *question,
                 uint64_t now_ms)
{
    struct request *request = witness->request;
    json_t *body = request->answer != NULL ? answer_read(request->answer) : NULL;

    witness->request = NULL;
    if (request->answer == NULL)
        hear_refusal(witness, question, request, now_ms);
    else if (witness->unchecked != NULL ? read_epochs(witness, body)
                                        : read_answer(witness, question, body))
        check(witness, question, now_ms);
    else
        fail(witness, now_ms);
    json_decref(body);
    request_free(&request);
}

void proof_witness_step(struct proof_witness *witness, const struct proof_question *question,
                        uint64_t now_ms)
{
    if (request_is_done(witness->request) ||
        (witness->request != NULL && now_ms >= witness->request->began_ms + OVERDUE_MS))
        hear(witness, question, now_ms);
    if (witness->request == NULL && now_ms >= witness->ask_ms)
        ask(witness, question);
    task_at(question->owner,
            witness->request != NULL ? witness->request->began_ms + OVERDUE_MS : witness->ask_ms);
}

void proof_witness_distrust(struct proof_witness *witness, uint64_t now_ms)
{
    request_free(&witness->request);
    proof_destroy(&witness->answer);
    proof_destroy(&witness->certified);
    fail(witness, now_ms);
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
    proof_witness_distrust(witness, 0);
    lineage_release(&witness->epochs);
}
