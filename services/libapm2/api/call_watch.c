/* Calls that wait for a watch. */
#include "services/libapm2/api/call.h"
#include "services/libapm2/watch/watch.h"

constexpr unsigned TIMEOUT_MS = 30000;

struct watch_call {
    struct watch_waiter waiter;
    struct apm2_watch *watch;
    struct apm2_call *call;
};

static void notify(struct watch_waiter *waiter, const struct apm2_error_detail *why)
{
    list_remove(&waiter->link);
    call_end(OWNER_OF(waiter, struct watch_call, waiter)->call, why);
}

static void stop(struct apm2_call *call)
{
    struct watch_call *self = call->state;

    if (self->waiter.link.list != nullptr && self->waiter.revision != 0)
        task_soon(&self->watch->task); /* it need not hurry any more */
    list_remove(&self->waiter.link);
}

static void explain_late(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    peer_table_fail(engine_peers(call->task.engine), APM_ERR_TIMED_OUT,
                    "the watch has not reached the revision in time", ret_detail);
}

static const struct call_kind kind = {
    .state_size = sizeof(struct watch_call), .stop = stop, .explain = explain_late};

static struct apm2_call *start(struct apm2_watch *watch, uint64_t revision, uint64_t timeout_ms,
                               struct apm2_error_detail *ret_detail)
{
    if (!session_enter(watch->session, ret_detail))
        return nullptr;
    struct apm2_call *call = call_new(watch->session, CALL_PUBLIC, &kind, timeout_ms);
    struct watch_call *self = call->state;
    *self = (struct watch_call){{.revision = revision, .notify = notify}, watch, call};
    task_cancel(&call->task);
    task_at(&call->task, call->deadline_ms);
    list_append(&watch->waiters, &self->waiter.link);
    watch_serve_waiters(watch);
    engine_unlock(watch->task.engine);
    return call;
}

bool apm2_call_watch(struct apm2_watch *watch, struct apm2_call **ret_call,
                     struct apm2_error_detail *ret_detail)
{
    return call_hand_out(start(watch, 0, CLOCK_NEVER, ret_detail), ret_call);
}

bool apm2_call_watch_reach(struct apm2_watch *watch, uint64_t revision, uint64_t timeout_ms,
                           struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    if (revision == 0)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "revision: the first one is 1");
    return call_hand_out(
        start(watch, revision, timeout_ms != 0 ? timeout_ms : TIMEOUT_MS, ret_detail), ret_call);
}
