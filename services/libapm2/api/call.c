#include "services/libapm2/api/call.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/confirm/object_pages.h"

static const struct apm2_receipt *last_receipt(struct apm2_call *call)
{
    if (!call->is_done && call->kind->receipt != nullptr)
        return call->kind->receipt(call);
    return call->request != nullptr ? request_receipt(call->request) : &call->receipt;
}

static void copy_receipt(struct apm2_call *call, struct apm2_receipt *ret_receipt)
{
    *ret_receipt = *last_receipt(call);
    if (!call->is_done && ret_receipt->is_signed && ret_receipt->fate == APM2_FATE_OPEN)
        peer_table_describe(engine_peers(call->task.engine), ret_receipt->note,
                            sizeof(ret_receipt->note));
}

/* Keeps what the caller may still ask for, and ends all work. */
static void stop(struct apm2_call *call)
{
    list_remove(&call->link);
    if (call->is_done)
        return;
    copy_receipt(call, &call->receipt);
    call->is_done = true;
    if (call->kind->stop != nullptr)
        call->kind->stop(call);
    request_free(&call->request);
    task_cancel(&call->task);
}

void call_end(struct apm2_call *call, const struct apm2_error_detail *why)
{
    call->has_succeeded = why == nullptr;
    if (why != nullptr)
        call->why = *why;
    stop(call);
    if (call->mode == CALL_PUBLIC)
        list_append(&call->session->finished, &call->link);
    session_update_fd(call->session);
    list_append(&call->task.engine->latches, &call->done.link);
}

void call_fail(struct apm2_call *call, enum apm_err err, const char *text)
{
    struct apm2_error_detail why;

    (void)apm2_fail(&why, err, text);
    make_printable(why.text);
    call_end(call, &why);
}

void call_copy_options(const void *given, size_t size, void *ret_options)
{
    const size_t given_size = *(const size_t *)given;

    memset(ret_options, 0, size);
    memcpy(ret_options, given, given_size < size ? given_size : size);
}

void calls_end_all(struct apm2_session *session)
{
    struct apm2_error_detail why;

    (void)apm2_fail(&why, APM_ERR_CLOSED, nullptr);
    while (session->calls.first != nullptr)
        call_end(OWNER_OF(session->calls.first, struct apm2_call, link), &why);
}

static void end_late(struct apm2_call *call)
{
    struct apm2_error_detail why;

    if (call->kind->explain != nullptr)
        call->kind->explain(call, &why);
    else if (call->request != nullptr)
        request_explain(call->request, &why);
    else
        peer_table_fail(engine_peers(call->task.engine), APM_ERR_TIMED_OUT, NO_ANSWER_TEXT, &why);
    call_end(call, &why);
}

static uint64_t deadline_ms(const struct apm2_call *call)
{
    const struct engine *engine = call->task.engine;
    uint64_t max_ms = call->has_default_timeout ? CLOCK_NEVER : engine->stretch_max_ms;
    const struct apm2_bundle *bundle = call->request != nullptr ? call->request->bundle : nullptr;
    const uint64_t spreading_ms = bundle != nullptr ? large_copy_spreading_ms(bundle->size) : 0;

    return after_ms(call->deadline_ms, min_u64(max_ms, engine_stretch_ms(engine) + spreading_ms));
}

bool call_is_late(const struct apm2_call *call, uint64_t now_ms)
{
    return now_ms >= deadline_ms(call);
}

static void step(struct task *task, uint64_t now_ms)
{
    struct apm2_call *call = OWNER_OF(task, struct apm2_call, task);

    if (call->kind->step != nullptr)
        call->kind->step(call, now_ms);
    if (call->is_done)
        return;
    if (call->request != nullptr)
        call->request->deadline_ms = deadline_ms(call);
    if (call_is_late(call, now_ms))
        end_late(call);
    else
        task_at(task, deadline_ms(call));
}

struct apm2_call *call_new(struct apm2_session *session, enum call_mode mode,
                           const struct call_kind *kind, uint64_t timeout_ms)
{
    struct apm2_call *call = mem_new(1, sizeof(*call) + kind->state_size);

    call->task = (struct task){.engine = session->engine, .step = step};
    call->session = session_ref(session);
    call->mode = mode;
    call->kind = kind;
    call->state = call + 1;
    call->deadline_ms = after_ms(io_now_ms(), timeout_ms);
    list_append(&session->calls, &call->link);
    task_soon(&call->task);
    return call;
}

void call_await_request(struct apm2_call *call)
{
    if (request_is_done(call->request))
        return;
    call->request->deadline_ms = deadline_ms(call);
    task_cancel(&call->task);
    task_at(&call->task, call->deadline_ms);
}

bool call_hand_out(struct apm2_call *call, struct apm2_call **ret_call)
{
    if (call != nullptr)
        *ret_call = call;
    return call != nullptr;
}

/* ---- for programs ---- */

/* False: the call is inherited, and nothing is locked. */
static bool lock(const struct apm2_call *call)
{
    if (engine_is_inherited(call->task.engine))
        return false;
    engine_lock(call->task.engine);
    return true;
}

bool apm2_call_is_done(const struct apm2_call *call)
{
    return latch_is_open(&call->done) || engine_is_inherited(call->task.engine);
}

bool apm2_call_wait(struct apm2_call *call, uint64_t timeout_ms)
{
    return apm2_call_is_done(call) || (timeout_ms > 0 && latch_wait(&call->done, timeout_ms));
}

/* The result of a call that is done never changes, so it is read without the lock. */
bool apm2_call_result(const struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    if (engine_is_inherited(call->task.engine))
        return apm2_fail_forked(ret_detail);
    if (!latch_is_open(&call->done))
        return apm2_fail(ret_detail, APM_ERR_BUSY, "the call is not done yet");
    return call->has_succeeded || apm2_pass_on(ret_detail, &call->why);
}

const char *apm2_call_json(const struct apm2_call *call)
{
    if (!apm2_call_result(call, nullptr))
        return nullptr;
    /* Few callers want it of a list, and the engine's thread has no time for it. */
    if (call->json == nullptr && call->objects != nullptr)
        ((struct apm2_call *)(uintptr_t)call)->json = objects_json(call->objects);
    return call->json;
}

const struct apm2_objects *apm2_call_objects(const struct apm2_call *call)
{
    return apm2_call_result(call, nullptr) ? call->objects : nullptr;
}

const uint8_t *apm2_call_codes(const struct apm2_call *call)
{
    engine_lock(call->task.engine);
    const uint8_t *codes = call->request != nullptr ? call->request->codes : call->codes;
    engine_unlock(call->task.engine);
    return codes;
}

void apm2_call_receipt(const struct apm2_call *call, struct apm2_receipt *ret_receipt)
{
    engine_lock(call->task.engine);
    copy_receipt((struct apm2_call *)(uintptr_t)call, ret_receipt);
    engine_unlock(call->task.engine);
}

void apm2_call_set_context(struct apm2_call *call, void *context)
{
    call->context = context;
}

void *apm2_call_context(const struct apm2_call *call)
{
    return call->context;
}

void apm2_call_close(struct apm2_call **call)
{
    struct apm2_call *self = *call;

    *call = nullptr;
    if (self == nullptr || !lock(self))
        return;
    struct engine *engine = self->task.engine;
    stop(self);
    if (self->kind->release != nullptr)
        self->kind->release(self);
    session_update_fd(self->session);
    session_unref(self->session);
    engine_unlock(engine);
    free(self->json);
    apm2_objects_free(&self->objects);
    free(self->codes);
    free(self);
}

struct apm2_call *apm2_session_next(struct apm2_session *session)
{
    if (!session_enter(session, nullptr))
        return nullptr;
    struct list_link *first = session->finished.first;
    if (first != nullptr)
        list_remove(first);
    session_update_fd(session);
    engine_unlock(session->engine);
    return OWNER_OF(first, struct apm2_call, link);
}
