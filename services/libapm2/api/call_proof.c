/* Calls that get a proof, and its verification. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/proof/proof_content.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/base/text.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/confirm/proof_fetch.h"
#include "common/platform/json/json_show.h"

constexpr unsigned PROOF_TIMEOUT_MS = 10000;
constexpr unsigned NONCE_BYTES = 16;

struct proof_call {
    struct proof_fetch *fetch;
    bool refuses_other_events;
};

static struct proof_fetch **fetch_of(const struct apm2_call *call)
{
    return &((struct proof_call *)call->state)->fetch;
}

static void stop(struct apm2_call *call)
{
    proof_fetch_free(fetch_of(call));
}

static void finish(struct apm2_call *call)
{
    const struct proof_call *self = call->state;
    json_t *others = self->refuses_other_events ? proof_other_events(call->json) : nullptr;
    const size_t n = json_array_size(others);
    struct error_detail text;

    json_decref(others);
    if (n == 0) {
        call_end(call, nullptr);
        return;
    }
    free(call->json);
    call->json = nullptr;
    call_fail(
        call,
        explain(&text, APM_ERR_REJECTED,
                "the content would also reveal %zu other event%s of the record's bundle: leave "
                "it out, or allow that with `whole_bundle` (APM2_PROOF_WHOLE_BUNDLE in C)",
                n, n == 1 ? "" : "s"),
        text.text);
}

static void await_proof(struct apm2_call *call, uint64_t now_ms)
{
    enum proof_fetch_state state = proof_fetch_step(*fetch_of(call), now_ms, &call->json);
    struct apm2_error_detail why;

    if (state == PROOF_FETCH_DONE) {
        finish(call);
    } else if (state == PROOF_FETCH_REFUSED || call_is_late(call, now_ms)) {
        proof_fetch_explain(*fetch_of(call), &why);
        call_end(call, &why);
    }
}

static const struct call_kind kind = {
    .state_size = sizeof(struct proof_call), .step = await_proof, .stop = stop};

static bool take_word(const char *text, const char *what, char *ret_text, size_t capacity,
                      struct apm2_error_detail *ret_detail)
{
    char message[128];

    if (claim_is_word(log_text(text), capacity - 1))
        return span_to_text(log_text(text), ret_text, capacity);
    (void)snprintf(message, sizeof(message),
                   "%s has 1 to %zu characters of printable ASCII, without spaces", what,
                   capacity - 1);
    return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, message);
}

static bool name_present(const struct apm2_proof_options *options, struct claim *claim,
                         struct apm2_error_detail *ret_detail)
{
    uint8_t random[NONCE_BYTES];

    claim->kind = options->object != nullptr ? CLAIM_OBJECT : CLAIM_LEASE;
    if (options->bundle != nullptr || options->with_content)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "the proof of a lease or an object has neither a bundle nor content");
    io_random(random, sizeof(random));
    hex_encode(random, sizeof(random), claim->nonce);
    if (options->nonce != nullptr &&
        !take_word(options->nonce, "a nonce", claim->nonce, sizeof(claim->nonce), ret_detail))
        return false;
    if (options->object != nullptr)
        return take_word(options->object, "an object's name", claim->object.name,
                         sizeof(claim->object.name), ret_detail);
    return take_word(options->resource, "a resource's name", claim->resource,
                     sizeof(claim->resource), ret_detail);
}

static uint64_t flags_of(const struct apm2_proof_options *options)
{
    return options->size >= sizeof(*options) ? options->flags : 0;
}

static bool name_claim(const struct apm2_proof_options *options, const char *space,
                       struct claim *claim, struct apm2_error_detail *ret_detail)
{
    if (options->size < offsetof(struct apm2_proof_options, without_voters))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "size: set it to sizeof(struct apm2_proof_options)");
    if ((flags_of(options) & ~(uint64_t)(APM2_PROOF_PARTY | APM2_PROOF_WHOLE_BUNDLE)) != 0)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "flags: may have only APM2_PROOF_PARTY and APM2_PROOF_WHOLE_BUNDLE");
    if ((flags_of(options) & APM2_PROOF_PARTY) != 0 && options->without_voters)
        return apm2_fail(
            ret_detail, APM_ERR_BAD_INPUT,
            "a proof with parties has its voters; ask for it without parties, or with voters");
    if (!take_word(options->space != nullptr ? options->space : space, "a namespace's name",
                   claim->space, sizeof(claim->space), ret_detail))
        return false;
    if (options->resource != nullptr || options->object != nullptr)
        return name_present(options, claim, ret_detail);
    if (options->nonce != nullptr)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "only the proof of a lease or an object has a nonce");
    if (options->bundle != nullptr) {
        claim->kind = CLAIM_BUNDLE;
        return text_hex_read(options->bundle, sizeof(claim->subject.b), claim->subject.b) ||
               apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a bundle's id has 64 hex digits");
    }
    claim->kind = CLAIM_RECORD;
    claim->seq = options->seq & ~APM2_BY_NUMBER;
    return claim->seq <= PROOF_NUMBER_MAX ||
           apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a record's number is below 2^53");
}

struct apm2_call *call_proof(struct apm2_session *session, const struct apm2_proof_options *options,
                             enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    struct proof_question question = {.began_ms = io_now_ms()};
    struct apm2_call *call = nullptr;

    if (!session_enter(session, ret_detail))
        return nullptr;
    if (name_claim(options, session->space, &question.claim, ret_detail)) {
        uint64_t timeout_ms = options->timeout_ms != 0 ? options->timeout_ms : PROOF_TIMEOUT_MS;
        call = call_new(session, mode, &kind, timeout_ms);
        call->has_default_timeout = options->timeout_ms == 0;
        question.without_voters =
            options->size > offsetof(struct apm2_proof_options, without_voters) &&
            options->without_voters;
        question.by_number = (options->seq & APM2_BY_NUMBER) != 0;
        question.with_party = (flags_of(options) & APM2_PROOF_PARTY) != 0;
        ((struct proof_call *)call->state)->refuses_other_events =
            options->with_content && (flags_of(options) & APM2_PROOF_WHOLE_BUNDLE) == 0;
        question.owner = &call->task;
        *fetch_of(call) = proof_fetch_new(&question, options->with_content, timeout_ms);
    }
    engine_unlock(session->engine);
    return call;
}

bool apm2_call_proof(struct apm2_session *session, const struct apm2_proof_options *options,
                     struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_proof(session, options, CALL_PUBLIC, ret_detail), ret_call);
}

bool apm2_proof_verify(const struct apm2_cluster *cluster, const struct apm2_proof_check *check,
                       char **ret_json, struct apm2_error_detail *ret_detail)
{
    if (check->size < sizeof(*check))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "size: set it to sizeof(struct apm2_proof_check)");
    json_t *report = proof_verify(span_of(check->text, check->text_size), cluster->genesis,
                                  &(struct proof_demands){check->nonce, check->min_epoch});
    const char *cause = json_string_value(json_object_get(report, "cause"));
    bool is_valid = cause == nullptr;

    if (is_valid && ret_json != nullptr) {
        *ret_json = json_show(report, JSON_COMPACT);
        MUST(*ret_json != nullptr);
    } else if (!is_valid && ret_detail != nullptr) {
        (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s", cause);
        (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s",
                       json_string_value(json_object_get(report, "sentence")));
    }
    json_decref(report);
    return is_valid;
}
