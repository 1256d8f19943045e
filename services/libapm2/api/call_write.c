/* Calls that are one event, whose refusal is confirmed as its outcome is: transactions and steps.
 * A step whose definition is not known, or refuses it, first asks the validators for the newest. */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/libapm2/cluster/build_objects.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/api/own_grant.h"
#include "services/libapm2/confirm/quorum_read.h"

constexpr unsigned WRITE_TIMEOUT_MS = 30000;

struct write {
    char *request_id;
    json_t *step;                /* nullptr: the event is built in */
    bool is_from_cache;          /* the step was encoded without asking for its definition */
    struct step_address address; /* borrows from `step` */
    char *expected;              /* what REVISION_MISMATCH means here; nullptr: no more than that */
};

struct write_terms {
    enum call_mode mode;
    uint64_t timeout_ms;
    const char *request_id;
};

static struct write *write_of(const struct apm2_call *call)
{
    return call->state;
}

static void stop(struct apm2_call *call)
{
    json_decref(write_of(call)->step);
    free(write_of(call)->expected);
    free(write_of(call)->request_id);
}

/* ---- the end ---- */

static void end_with_outcome(struct apm2_call *call)
{
    const struct write *write = write_of(call);
    struct request *request = call->request;
    struct apm2_error_detail why;

    if (request_had(request, OUTCOME_APPLIED)) {
        call_end(call, nullptr);
        return;
    }
    request_explain_as_outcome(request, &why);
    if (request_had(request, OUTCOME_REVISION_MISMATCH) && write->expected != nullptr)
        (void)snprintf(why.text, sizeof(why.text), "%.319s", write->expected);
    if (write->step !=
        nullptr) /* a newer version may be the reason, or a recovery has cut this one */
        known_types_forget(&call->task.engine->cluster->types, &write->address);
    call_end(call, &why);
}

/* ---- the steps of the call ---- */

static void send_event(struct apm2_call *call, struct apm2_event *event)
{
    call->request =
        request_event(&call->task, event, write_of(call)->request_id, REQUEST_CONFIRMED);
}

static void take_definition(struct apm2_call *call)
{
    struct apm2_cluster *cluster = call->task.engine->cluster;
    const char *answer = call->request->answer;
    struct apm2_event *event = nullptr;
    struct apm2_error_detail why;

    if (answer == nullptr)
        request_explain(call->request, &why);
    else if (apm2_cluster_learn_type(cluster, write_of(call)->address.space, answer, &why))
        event = step_event(cluster, write_of(call)->step, &why);
    request_free(&call->request);
    if (event != nullptr)
        send_event(call, event);
    else
        call_end(call, &why);
}

/* The type was retired or changed incompatibly. A request id stays tied to its first outcome. */
static bool asks_anew(struct apm2_call *call)
{
    struct write *write = write_of(call);

    if (!write->is_from_cache || write->request_id != nullptr ||
        (!request_had(call->request, OUTCOME_UNKNOWN_SCHEMA) &&
         !request_had(call->request, OUTCOME_BAD_PAYLOAD)))
        return false;
    write->is_from_cache = false;
    known_types_forget(&call->task.engine->cluster->types, &write->address);
    request_free(&call->request);
    call->request =
        quorum_request(&call->task, "definitions", known_types_question(&write->address));
    return true;
}

static void advance(struct apm2_call *call, uint64_t)
{
    if (!request_is_done(call->request))
        return;
    if (call->request->verb != nullptr)
        take_definition(call);
    else if (!asks_anew(call))
        end_with_outcome(call);
}

static const struct call_kind kind = {
    .state_size = sizeof(struct write), .step = advance, .stop = stop};

/* ---- starting: with the mutex ---- */

static struct apm2_call *new_write(struct apm2_session *session, const struct write_terms *terms)
{
    struct apm2_call *call = call_new(
        session, terms->mode, &kind, terms->timeout_ms != 0 ? terms->timeout_ms : WRITE_TIMEOUT_MS);

    call->has_default_timeout = terms->timeout_ms == 0;
    if (terms->request_id != nullptr)
        write_of(call)->request_id = mem_strdup(terms->request_id);
    return call;
}

/* Takes the event, which is nullptr if it could not be made. */
static struct apm2_call *start_event(struct apm2_session *session, struct apm2_event *event,
                                     const struct write_terms *terms)
{
    struct apm2_call *call = event != nullptr ? new_write(session, terms) : nullptr;

    if (call == nullptr)
        return nullptr;
    send_event(call, event);
    call_await_request(call);
    return call;
}

/* Takes the JSON, which is nullptr if it could not be made. */
static struct apm2_call *start_step(struct apm2_session *session, json_t *json,
                                    const struct write_terms *terms,
                                    struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    struct step_address address;

    if (json == nullptr)
        return nullptr;
    enum apm_err err = step_json_address(json, &address, &detail);
    if (err != APM_OK) {
        json_decref(json);
        (void)apm2_fail(ret_detail, err, detail.text);
        return nullptr;
    }
    struct apm2_call *call = new_write(session, terms);
    struct apm2_event *event = step_event(session->engine->cluster, json, nullptr);
    write_of(call)->step = json;
    write_of(call)->address = address;
    write_of(call)->is_from_cache = event != nullptr;
    if (event != nullptr)
        send_event(call, event);
    else
        call->request = quorum_request(&call->task, "definitions", known_types_question(&address));
    return call;
}

static bool check_options(size_t size, size_t size_needed, const char *request_id,
                          struct apm2_error_detail *ret_detail)
{
    if (size < size_needed)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "size: set it to the size of its struct");
    return request_id == nullptr || request_id[0] != 0 ||
           apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a request's id is not empty");
}

/* The outcome does not say which expectation has failed, but often there is only one. */
static char *describe_expectation(const struct apm2_transaction *transaction)
{
    const struct apm2_expectation *only = transaction->expectations;

    if (transaction->n_expectations != 1 || transaction->n_ranges > 0)
        return nullptr;
    return only->revision == 0 ? mem_printf("%.256s exists already", only->name)
                               : mem_printf("%.256s does not have revision %llu", only->name,
                                            (unsigned long long)only->revision);
}

static bool lacks_grant(const struct apm2_change *change)
{
    return !change->is_delete && change->lease != nullptr && change->lease_id == nullptr;
}

/* As transaction_event, with the session's own grant in each change that names none. */
static struct apm2_event *event_on_own_grants(const struct apm2_session *session, const char *space,
                                              const struct apm2_transaction *transaction,
                                              struct apm2_error_detail *ret_detail)
{
    UNCLEARED struct apm2_change changes[APM2_LARGE_CHANGES_MAX];
    UNCLEARED uint8_t ids[APM2_LARGE_CHANGES_MAX][APM2_HASH_BYTES];
    struct apm2_transaction completed = {0};

    memcpy(&completed, transaction, min_u64(transaction->size, sizeof(completed)));
    if (completed.n_changes <= N_ELEMENTS(changes)) /* else it is refused below */
        completed.changes = changes;
    for (uint32_t i = 0; completed.changes == changes && i < completed.n_changes; i++) {
        changes[i] = transaction->changes[i];
        if (!lacks_grant(&changes[i]))
            continue;
        if (!own_grant_find(session, space, changes[i].lease, ids[i], ret_detail))
            return nullptr;
        changes[i].lease_id = ids[i];
    }
    return transaction_event(session->engine->cluster, space, &completed, ret_detail);
}

struct apm2_call *call_change(struct apm2_session *session,
                              const struct apm2_transaction *transaction, enum call_mode mode,
                              struct apm2_error_detail *ret_detail)
{
    if (!check_options(transaction->size, offsetof(struct apm2_transaction, range_deletes),
                       transaction->request_id, ret_detail) ||
        !session_enter(session, ret_detail))
        return nullptr;
    const struct write_terms terms = {mode, transaction->timeout_ms, transaction->request_id};
    const char *space = transaction->space != nullptr ? transaction->space : session->space;
    struct apm2_call *call =
        start_event(session, event_on_own_grants(session, space, transaction, ret_detail), &terms);
    if (call != nullptr)
        write_of(call)->expected = describe_expectation(transaction);
    engine_unlock(session->engine);
    return call;
}

struct apm2_call *call_step(struct apm2_session *session, const struct apm2_step *options,
                            enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    if (!check_options(options->size, sizeof(*options), options->request_id, ret_detail) ||
        !session_enter(session, ret_detail))
        return nullptr;
    const struct write_terms terms = {mode, options->timeout_ms, options->request_id};
    const char *space = options->space != nullptr ? options->space : session->space;
    struct apm2_step step = *options;
    struct apm2_call *call = nullptr;
    uint8_t id[APM2_HASH_BYTES];
    if (step.lease != nullptr && step.lease_id == nullptr)
        step.lease_id = id;
    if (step.lease_id != id || own_grant_find(session, space, step.lease, id, ret_detail))
        call = start_step(session, step_event_json(space, &step, ret_detail), &terms, ret_detail);
    engine_unlock(session->engine);
    return call;
}

static struct apm2_call *start_json(struct apm2_session *session, const char *text,
                                    const struct write_terms *terms,
                                    struct apm2_error_detail *ret_detail)
{
    json_t *json = step_json_read(log_text(text));
    struct apm2_event *event = nullptr;

    if (json != nullptr) {
        if (json_object_get(json, "namespace") == nullptr)
            (void)json_object_set_new(json, "namespace", json_string(session->space));
        return start_step(session, json, terms, ret_detail);
    }
    (void)session_event_new(session, text, &event, ret_detail);
    return start_event(session, event, terms);
}

struct apm2_call *call_event(struct apm2_session *session, const struct apm2_event_options *options,
                             enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    if (!check_options(options->size, sizeof(*options), options->request_id, ret_detail) ||
        !session_enter(session, ret_detail))
        return nullptr;
    const struct write_terms terms = {mode, options->timeout_ms, options->request_id};
    struct apm2_call *call =
        start_json(session, options->json != nullptr ? options->json : "", &terms, ret_detail);
    engine_unlock(session->engine);
    return call;
}

/* ---- for programs ---- */

bool apm2_call_change(struct apm2_session *session, const struct apm2_transaction *transaction,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_change(session, transaction, CALL_PUBLIC, ret_detail), ret_call);
}

bool apm2_call_edits(struct apm2_session *session, const struct apm2_transaction *transaction,
                     const struct object_edits *edits, struct apm2_call **ret_call,
                     struct apm2_error_detail *ret_detail)
{
    const struct write_terms terms = {CALL_PUBLIC, transaction->timeout_ms,
                                      transaction->request_id};

    if (!session_enter(session, ret_detail))
        return false;
    struct apm2_call *call = start_event(session,
                                         edits_event(session->engine->cluster, session->space,
                                                     edits, transaction->before_ms, ret_detail),
                                         &terms);
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}

static struct apm2_event *renewal_event(const struct apm2_session *session,
                                        const struct apm2_renewal *renewal)
{
    struct apm2_cluster *cluster = session->engine->cluster;
    const struct event_head head = event_head_now(
        cluster, renewal->wants_grace ? EVENT_LeaseRenewedWithGrace : EVENT_LeaseRenewed);
    union event_payload payload = {
        .LeaseRenewed = {.resource = log_text(renewal->resource), .ttl_ms = renewal->ttl_ms}};
    UNCLEARED uint8_t bytes[EVENT_ENCODED_MAX];

    memcpy(payload.LeaseRenewed.lease_id.b, renewal->lease_id, APM2_HASH_BYTES);
    return event_of_record(session->space,
                           span_of(bytes, event_encode(&head, &payload, bytes, sizeof(bytes))));
}

bool apm2_call_renewal(struct apm2_session *session, const struct apm2_renewal *renewal,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    const struct write_terms terms = {CALL_PUBLIC, renewal->timeout_ms, nullptr};

    if (!session_enter(session, ret_detail))
        return false;
    struct apm2_call *call = start_event(session, renewal_event(session, renewal), &terms);
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}

struct apm2_event *apm2_transaction_event(struct apm2_session *session,
                                          const struct apm2_transaction *transaction,
                                          struct apm2_error_detail *ret_detail)
{
    if (!session_enter(session, ret_detail))
        return nullptr;
    struct apm2_event *event =
        transaction_event(session->engine->cluster, session->space, transaction, ret_detail);
    engine_unlock(session->engine);
    return event;
}

bool apm2_call_step(struct apm2_session *session, const struct apm2_step *step,
                    struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_step(session, step, CALL_PUBLIC, ret_detail), ret_call);
}

bool apm2_call_event(struct apm2_session *session, const struct apm2_event_options *options,
                     struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_event(session, options, CALL_PUBLIC, ret_detail), ret_call);
}

uint64_t apm2_call_revision(const struct apm2_call *call)
{
    return apm2_call_result(call, nullptr) ? call->receipt.revision : 0;
}
