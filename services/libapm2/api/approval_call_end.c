/* Ends an apm2_call_approval. A step that has taken effect is never reported as failed. */
#include <stdio.h>

#include "common/platform/json/json_show.h"
#include "common/pure/base/must.h"
#include "common/pure/stream/eras.h"
#include "services/libapm2/api/approval_call.h"
#include "services/libapm2/confirm/quorum_read.h"

/* The step has taken effect by then, and the caller may have to act on it. */
constexpr unsigned NUMBER_MS = 2000;

/* A revision is a token plus one. Tokens equal their records' numbers until they jump. A leap makes
 * them very large, and other jumps begin an epoch. The library may not have heard of that epoch
 * yet, so it asks first. */
static bool can_derive_number(const struct apm2_call *call, const struct approval_call *approval)
{
    return approval->revision != 0 && approval->revision <= ERAS_LEAP_MIN &&
           call->task.engine->cluster->epoch == 1;
}

static void end_with_result(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);

    request_free(&call->request); /* so that the call keeps the write's receipt */
    if (json_object_get(approval->result, "seq") == nullptr && can_derive_number(call, approval))
        (void)json_object_set_new(approval->result, "seq",
                                  json_integer((json_int_t)approval->revision - 1));
    call->json = json_show(approval->result, JSON_COMPACT);
    MUST(call->json != nullptr);
    call_end(call, nullptr);
}

void approval_succeed(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);

    if (approval_wait_goes_on(call))
        return;
    if (approval->revision == 0) {
        end_with_result(call);
        return;
    }
    json_t *args = json_pack("{s:s, s:I}", "namespace", approval->task.space, "token",
                             (json_int_t)approval->revision - 1);
    call->request = quorum_request(&call->task, "event_get", args);
    approval->number_by_ms = io_now_ms() + NUMBER_MS + engine_allowance_ms(call->task.engine);
    task_at(&call->task, approval->number_by_ms);
}

/* Without an answer in time, the result may have no "seq". */
void approval_await_number(struct apm2_call *call, uint64_t now_ms)
{
    struct approval_call *approval = approval_of(call);
    const bool is_done = request_is_done(call->request);

    if (!is_done && now_ms < approval->number_by_ms) {
        task_at(&call->task, approval->number_by_ms);
        return;
    }
    json_t *record = is_done && call->request->answer != nullptr
                         ? json_loads(call->request->answer, JSON_ALLOW_NUL, nullptr)
                         : nullptr;
    if (json_is_integer(json_object_get(record, "seq")))
        (void)json_object_set(approval->result, "seq", json_object_get(record, "seq"));
    json_decref(record);
    end_with_result(call);
}

/* Once the step has taken effect, a failed read must not say otherwise. */
void approval_fail(struct apm2_call *call, const struct apm2_error_detail *why)
{
    struct apm2_error_detail undecided;

    if (approval_wait_outlasts(call, why))
        return;
    if (!approval_of(call)->has_written) {
        call_end(call, why);
    } else if (approval_of(call)->result != nullptr) {
        end_with_result(call);
    } else {
        (void)apm2_fail(&undecided, APM_ERR_UNDECIDED,
                        "the request was made, but has ended already or cannot be read");
        call_end(call, &undecided);
    }
}

void approval_fail_absent(struct apm2_call *call)
{
    const struct apm2_approval_task *task = &approval_of(call)->task;
    struct apm2_error_detail why;
    char text[sizeof(why.text)];

    (void)snprintf(text, sizeof(text), "there is no %s %.140s in %.64s that this key may read%s",
                   task->id != nullptr ? "request" : "policy",
                   task->id != nullptr ? task->id : task->policy, task->space,
                   approval_of(call)->is_pruned
                       ? ", nor in the history that is left; older records are pruned"
                       : "");
    (void)apm2_fail(&why, APM_ERR_NOT_FOUND, text);
    approval_fail(call, &why);
}
