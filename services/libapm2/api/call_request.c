/* Calls that are one bundle. */
#include "services/libapm2/cluster/build_objects.h"
#include "services/libapm2/api/call.h"

static void end_with_request(struct apm2_call *call, bool has_succeeded)
{
    struct request *request = call->request;
    struct apm2_error_detail why;

    request_explain(request, &why);
    call->codes = request->codes;
    request->codes = nullptr;
    call_end(call, has_succeeded ? nullptr : &why);
}

static void await_final(struct apm2_call *call, uint64_t)
{
    if (request_is_done(call->request))
        end_with_request(call, call->request->receipt.fate == APM2_FATE_FINAL);
}

static void await_applied(struct apm2_call *call, uint64_t)
{
    if (request_is_done(call->request))
        end_with_request(call, request_had(call->request, OUTCOME_APPLIED));
}

static const struct call_kind submit_kind = {.step = await_final};
static const struct call_kind apply_kind = {.step = await_applied};

static bool is_step(const char *text)
{
    json_t *json = step_json_read(span_of(text, strlen(text)));
    bool is_one = json != nullptr;

    json_decref(json);
    return is_one;
}

struct apm2_call *call_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                             enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    const struct apm2_event_options as_step = {
        .size = sizeof(as_step), .json = json, .timeout_ms = timeout_ms > 0 ? timeout_ms : 1};
    struct apm2_event *event = nullptr;
    struct apm2_call *call = nullptr;

    if (is_step(json))
        return call_event(session, &as_step, mode, ret_detail);
    if (!session_enter(session, ret_detail))
        return nullptr;
    if (session_event_new(session, json, &event, ret_detail)) {
        call = call_new(session, mode, &apply_kind, timeout_ms);
        call->request = request_event(&call->task, event, nullptr, REQUEST_CONFIRMED);
        call_await_request(call);
    }
    engine_unlock(session->engine);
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
    struct apm2_call *call = call_new(session, CALL_PUBLIC, &submit_kind, CLOCK_NEVER);
    call->request = request_bundle(&call->task, submission,
                                   REQUEST_BULK | (submission->is_named ? REQUEST_NAMED : 0));
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}
