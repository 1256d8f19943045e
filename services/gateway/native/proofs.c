/* Proofs: files that anybody can check with genesis alone. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/proof/proof_content.h"
#include "services/gateway/native/confine.h"
#include "services/gateway/native/operations.h"

#define TAG "Proofs"

static const struct shape shape_nonce = {
    .kind = SHAPE_TEXT, .min = 1, .max = 128, .form = &form_word};
static const struct shape shape_proof = {.kind = SHAPE_OBJECT, .title = "Proof"};

#define NONCE_MEMBER                                                                               \
    MAY_HAVE("nonce", shape_nonce, "The verifier's. The proof cannot be older than its choice.")
#define PARTY_MEMBER MAY_HAVE("party", shape_flag, "Also name who acted.")
#define VERIFY_TEXT "Save the answer, and check it with `apm2 proof verify`."

static void prove(struct job *job, job_fn *then)
{
    const struct apm2_proof_options options = {
        .size = sizeof(options),
        .resource = job_text(job, "resource"),
        .object = job_text(job, "name"),
        .nonce = job_text(job, "nonce"),
        .seq = job_number(job, "seq", 0) | (job_flag(job, "by_number") ? APM2_BY_NUMBER : 0),
        .with_content = job_flag(job, "content"),
        .without_voters = job_flag(job, "without_voters"),
        .flags = (job_flag(job, "party") ? APM2_PROOF_PARTY : 0) |
                 (job_flag(job, "whole_bundle") ? APM2_PROOF_WHOLE_BUNDLE : 0),
        .timeout_ms = job->timeout_ms};

    job_await(job, apm2_call_proof(job->session, &options, &job->call, &job->why), then);
}

static void prove_name(struct job *job)
{
    prove(job, job_pass_json);
}

static const struct shape lease_input =
    OBJECT_OF(nullptr, MUST_HAVE("resource", shape_name, "The resource's name."), NONCE_MEMBER,
              MAY_HAVE("party", shape_flag, "Also name the key and the member."));
static const struct shape object_input = OBJECT_OF(
    nullptr, MUST_HAVE("name", shape_object_name, "The object's name."), NONCE_MEMBER,
    MAY_HAVE("without_voters", shape_flag, "Leave out an approval's requester and voters."),
    PARTY_MEMBER);

const struct operation op_proof_lease = {
    .id = "proveLease",
    .tag = TAG,
    .summary = "Prove who holds a resource, or that it is free",
    .description = VERIFY_TEXT,
    .input = &lease_input,
    .output = &shape_proof,
    .run = prove_name,
};

const struct operation op_proof_object = {
    .id = "proveObject",
    .tag = TAG,
    .summary = "Prove an object's value, or that it does not exist",
    .description = VERIFY_TEXT,
    .input = &object_input,
    .output = &shape_proof,
    .run = prove_name,
};

/* ---- records ---- */

/* A proof with content reveals the record's whole bundle. */
static bool is_content_covered(const struct job *job, const char *proof)
{
    const struct apm2_proof_check check = {
        .size = sizeof(check), .text = proof, .text_size = strlen(proof)};
    char *text = nullptr;

    (void)apm2_proof_verify(exchange_cluster(job->exchange), &check, &text, nullptr);
    json_t *report = text != nullptr ? json_loads(text, JSON_ALLOW_NUL, nullptr) : nullptr;
    const json_t *events = json_object_get(json_object_get(report, "content"), "events");
    json_t *others = proof_other_events(proof);
    bool is_covered = confine_allows_events(job->grants, events);
    for (size_t i = 0; i < json_array_size(others); i++)
        is_covered &=
            caller_grants_cover(job->grants, json_text(json_array_get(others, i), "resource"));
    json_decref(others);
    json_decref(report);
    free(text);
    return is_covered;
}

static void on_record_proved(struct job *job, struct apm2_call *call)
{
    if (!job_flag(job, "content") || caller_grants_cover(job->grants, "") ||
        is_content_covered(job, apm2_call_json(call)))
        job_pass_json(job, call);
    else
        job_refuse(job, APM_ERR_DENIED,
                   "content: the record's bundle has events that are not below %s; ask for a "
                   "proof without content",
                   caller_grants_words(job->grants).text);
}

static void prove_record(struct job *job)
{
    prove(job, on_record_proved);
}

static const struct shape record_input = OBJECT_OF(
    nullptr,
    MUST_HAVE("seq", shape_number, "The record's number, as a history or a watch tells it."),
    MAY_HAVE("by_number", shape_flag,
             "`seq` is no token. After an import from etcd, a `seq` that could be both is refused "
             "without this."),
    MAY_HAVE("content", shape_flag, "Include the actor and the events of the record's bundle."),
    MAY_HAVE("whole_bundle", shape_flag, "Allow `content` although that bundle has other events."),
    PARTY_MEMBER);

const struct operation op_proof_record = {
    .id = "proveRecord",
    .tag = TAG,
    .summary = "Prove that a record of the ledger is final",
    .description = VERIFY_TEXT,
    .input = &record_input,
    .output = &shape_proof,
    .run = prove_record,
};
