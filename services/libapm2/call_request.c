/* Calls that are one question or one bundle. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/call.h"
#include "services/libapm2/opinion.h"

#define RECORD_TIMEOUT_MS 10000u
#define RECORD_EVERY_MS 100u /* while it does not exist */

static void end_with_request(struct apm2_call *call, bool has_succeeded)
{
    struct request *request = call->request;
    struct apm2_error_detail why;

    request_explain(request, &why);
    call->json = request->answer;
    call->codes = request->codes;
    request->answer = NULL;
    request->codes = NULL;
    call_end(call, has_succeeded ? NULL : &why);
}

static void await_final(struct apm2_call *call, uint64_t now_ms)
{
    (void)now_ms;
    if (request_is_done(call->request))
        end_with_request(call, call->request->receipt.fate == APM2_FATE_FINAL);
}

/* The object with the session's namespace, unless it names one or a bundle, which has its own.
 * NULL: the text stays as it is, and whoever reads it says what is wrong with it. */
static char *with_namespace(const struct apm2_session *session, const char *text)
{
    if (strcmp(session->space, NAMESPACE_KERNEL) == 0)
        return NULL;
    json_t *json = text != NULL ? answer_read(text) : json_object();
    bool lacks_it = json_is_object(json) && json_object_get(json, "namespace") == NULL &&
                    json_object_get(json, "bundle") == NULL;
    char *result = NULL;

    if (lacks_it && json_object_set_new(json, "namespace", json_string(session->space)) == 0)
        result = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return result;
}

/* ---- questions ---- */

struct apm2_call *call_ask(struct apm2_session *session, const struct apm2_question *question,
                           enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = NULL;

    if (!session_enter(session, ret_detail))
        return NULL;
    char *completed = with_namespace(session, question->args);
    const char *args = completed != NULL ? completed : question->args;
    /* What can never be sent would block all later requests. */
    if (question->verb == NULL || question->verb[0] == 0) {
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "the question has no verb");
    } else if (strlen(question->verb) > ID_BYTES_MAX ||
               (args != NULL && strlen(args) > READ_ARGS_BYTES_MAX)) {
        (void)apm2_fail(ret_detail, APM_ERR_TOO_LARGE,
                        "a question's verb may have 64 bytes, and its arguments 4 KiB");
    } else {
        call = call_new(session, mode, await_final, question->timeout_ms);
        call->request = request_question(&call->task, question->verb, args, 0);
    }
    engine_unlock(session->engine);
    free(completed);
    return call;
}

bool apm2_call_ask(struct apm2_session *session, const struct apm2_question *question,
                   struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_ask(session, question, CALL_PUBLIC, ret_detail), ret_call);
}

/* What exists never changes, so any node's answer will do. */
static void await_record(struct apm2_call *call, uint64_t now_ms)
{
    if (request_is_done(call->request)) {
        bool is_missing =
            call->request->answer == NULL &&
            strcmp(call->request->receipt.detail.error, apm_err_name(APM_ERR_NOT_FOUND)) == 0;
        if (!is_missing || now_ms >= call->wait_until_ms) {
            await_final(call, now_ms);
            return;
        }
        request_free(&call->request);
        call->again_ms = now_ms + RECORD_EVERY_MS;
        call->deadline_ms = CLOCK_NEVER;
    }
    if (call->request == NULL && now_ms >= call->again_ms) {
        call->request = request_question(&call->task, "event_get", call->args, 0);
        call->deadline_ms = now_ms + RECORD_TIMEOUT_MS;
    }
    if (call->request == NULL)
        task_at(&call->task, call->again_ms);
}

struct apm2_call *call_record(struct apm2_session *session, const struct apm2_place *place,
                              enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = NULL;

    if (!session_enter(session, ret_detail))
        return NULL;
    const char *space = place->space != NULL ? place->space : session->space;
    json_t *json =
        json_pack("{s:s, s:I, s:b}", "namespace", space, "seq", (json_int_t)place->seq, "stale", 1);
    if (json != NULL && strlen(space) <= ID_BYTES_MAX) {
        call = call_new(session, mode, await_record, CLOCK_NEVER);
        call->args = json_dumps(json, JSON_COMPACT);
        call->wait_until_ms = after_ms(clock_boot_ms(), place->wait_ms);
    } else {
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                        "a namespace's name is text of at most 64 bytes");
    }
    engine_unlock(session->engine);
    json_decref(json);
    return call;
}

bool apm2_call_record(struct apm2_session *session, const struct apm2_place *place,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_record(session, place, CALL_PUBLIC, ret_detail), ret_call);
}

/* ---- bundles ---- */

static void await_applied(struct apm2_call *call, uint64_t now_ms)
{
    (void)now_ms;
    if (request_is_done(call->request))
        end_with_request(call, request_had(call->request, OUTCOME_APPLIED));
}

struct apm2_call *call_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                             enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    struct apm2_event *event = NULL;
    struct apm2_call *call = NULL;

    if (!session_enter(session, ret_detail))
        return NULL;
    char *completed = with_namespace(session, json);
    const char *text = completed != NULL ? completed : json;
    if (apm2_event_new(session->engine->cluster, text, strlen(text), &event, ret_detail)) {
        call = call_new(session, mode, await_applied, timeout_ms);
        call->request = request_event(&call->task, event, 0);
    }
    engine_unlock(session->engine);
    free(completed);
    return call;
}

bool apm2_call_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                     struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_apply(session, json, timeout_ms, CALL_PUBLIC, ret_detail), ret_call);
}

bool apm2_call_submit(struct apm2_session *session, const struct apm2_submission *submission,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    if (!session_enter(session, ret_detail))
        return false;
    struct apm2_call *call = call_new(session, CALL_PUBLIC, await_final, CLOCK_NEVER);
    call->request = request_bundle(&call->task, submission,
                                   REQUEST_BULK | (submission->is_named ? REQUEST_NAMED : 0));
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}
