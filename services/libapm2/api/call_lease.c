/* Calls that take, check, release or watch a lease. */
#include <stdio.h>
#include <unistd.h>

#include "services/libapm2/api/call.h"
#include "services/libapm2/lease/take.h"

constexpr unsigned TIMEOUT_MS = 30000;
/* For the answer to a request that was made just before the wait was over. */
constexpr unsigned ALLOWANCE_MS = 5000;

/* ---- take ---- */

struct take_call {
    struct take *take;
    struct apm2_held *held;       /* until it is collected */
    struct apm2_take_state shown; /* once the take has ended */
};

static struct take_call *take_of(const struct apm2_call *call)
{
    return call->state;
}

static void await_take(struct apm2_call *call, uint64_t)
{
    struct take_call *self = take_of(call);

    if (self->take->state != TAKE_DONE)
        return;
    self->held = take_collect(self->take);
    if (self->held != nullptr)
        list_append(&call->session->helds, &self->held->link);
    call_end(call, self->held != nullptr ? nullptr : &self->take->why);
}

static void explain_take(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    take_explain(take_of(call)->take, ret_detail);
}

static const struct apm2_receipt *receipt_of_take(struct apm2_call *call)
{
    return take_receipt(take_of(call)->take);
}

static void stop_take(struct apm2_call *call)
{
    take_of(call)->shown = take_of(call)->take->shown;
    take_free(&take_of(call)->take);
}

static void release_take(struct apm2_call *call)
{
    held_take_back(&take_of(call)->held);
}

static const struct call_kind take_kind = {sizeof(struct take_call), await_take, explain_take,
                                           receipt_of_take,          stop_take,  release_take};

struct apm2_held *apm2_call_held(struct apm2_call *call)
{
    if (call->kind != &take_kind || engine_is_inherited(call->task.engine))
        return nullptr;
    engine_lock(call->task.engine);
    struct apm2_held *held = take_of(call)->held;
    take_of(call)->held = nullptr;
    engine_unlock(call->task.engine);
    return held;
}

void apm2_call_take_state(const struct apm2_call *call, struct apm2_take_state *ret_state)
{
    engine_lock(call->task.engine);
    *ret_state = take_of(call)->take != nullptr ? take_of(call)->take->shown : take_of(call)->shown;
    engine_unlock(call->task.engine);
}

static void name_holder(char ret_name[EVENT_HOLDER_MAX + 1])
{
    char host[65] = "host";

    (void)gethostname(host, sizeof(host) - 1);
    (void)snprintf(ret_name, EVENT_HOLDER_MAX + 1, "%s:%ld", host, (long)getpid());
}

/* A program that was built with a later header may ask for what this library cannot do. */
static bool has_known_size(const struct apm2_lease_options *options,
                           struct apm2_error_detail *ret_detail)
{
    if (options->size < sizeof(*options))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "options.size: set it to sizeof(struct apm2_lease_options)");
    for (size_t i = sizeof(*options); i < options->size; i++)
        if (((const uint8_t *)options)[i] != 0)
            return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                             "options: a field is set that only a newer libapm2 knows");
    return true;
}

static uint64_t take_timeout_ms(const struct apm2_lease_options *options)
{
    if (options->timeout_ms != 0)
        return options->timeout_ms;
    return options->wait_ms != 0 ? after_ms(options->wait_ms, ALLOWANCE_MS) : TIMEOUT_MS;
}

struct apm2_call *call_take(struct apm2_session *session, const struct apm2_lease_options *options,
                            enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = nullptr;
    char holder[EVENT_HOLDER_MAX + 1];

    if (!has_known_size(options, ret_detail) || !session_enter(session, ret_detail))
        return nullptr;
    struct take_plan plan = {.options = *options, .period_max_ms = CLOCK_NEVER};
    name_holder(holder);
    plan.options.holder = options->holder != nullptr ? options->holder : holder;
    plan.options.space = options->space != nullptr ? options->space : session->space;
    plan.options.ttl_ms = options->ttl_ms != 0 ? options->ttl_ms : session->ttl_ms;
    if (lease_options_check(session->engine, &plan.options, ret_detail)) {
        call = call_new(session, mode, &take_kind, take_timeout_ms(options));
        call->has_default_timeout = options->timeout_ms == 0;
        take_of(call)->take = take_start(session, &plan, &call->task);
    }
    engine_unlock(session->engine);
    return call;
}

bool apm2_call_take(struct apm2_session *session, const struct apm2_lease_options *options,
                    struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_take(session, options, CALL_PUBLIC, ret_detail), ret_call);
}

/* ---- check and loss ---- */

struct held_call {
    struct apm2_held *held;
    struct task_link on_held;
};

static struct apm2_held *subject_of(const struct apm2_call *call)
{
    return ((const struct held_call *)call->state)->held;
}

static void watch(struct apm2_call *call, struct apm2_held *held)
{
    struct held_call *self = call->state;

    *self = (struct held_call){held, {.task = &call->task}};
    held->n_references++;
    list_append(&held->watchers, &self->on_held.link);
}

static void stop_watching(struct apm2_call *call)
{
    struct held_call *self = call->state;

    list_remove(&self->on_held.link);
    held_unref(self->held);
}

static void end_lost(struct apm2_call *call)
{
    struct apm2_error_detail why;
    char text[EVENT_RESOURCE_MAX + 40];

    (void)snprintf(text, sizeof(text), "the lease on %s has ended",
                   subject_of(call)->name.resource);
    (void)apm2_fail(&why, APM_ERR_LEASE_LOST, text);
    call_end(call, &why);
}

static void await_check(struct apm2_call *call, uint64_t now_ms)
{
    struct apm2_error_detail why;
    bool is_answered = request_is_done(call->request) && call->request->answer != nullptr;

    if (is_answered)
        held_hear(subject_of(call), call->request);
    if (held_left_ms(subject_of(call), now_ms) == 0) {
        end_lost(call);
    } else if (request_is_done(call->request)) {
        request_explain(call->request, &why);
        call_end(call, is_answered ? nullptr : &why);
    }
}

static const struct call_kind check_kind = {
    .state_size = sizeof(struct held_call), .step = await_check, .stop = stop_watching};

struct apm2_call *call_check(struct apm2_held *held, uint64_t timeout_ms, enum call_mode mode,
                             struct apm2_error_detail *ret_detail)
{
    if (!session_enter(held->session, ret_detail))
        return nullptr;
    uint64_t left_ms = held_left_ms(held, io_now_ms());
    struct apm2_call *call =
        call_new(held->session, mode, &check_kind, timeout_ms != 0 ? timeout_ms : left_ms);
    watch(call, held);
    call->request = held_ask(held, &call->task);
    engine_unlock(held->session->engine);
    return call;
}

bool apm2_call_check(struct apm2_held *held, uint64_t timeout_ms, struct apm2_call **ret_call,
                     struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_check(held, timeout_ms, CALL_PUBLIC, ret_detail), ret_call);
}

static void await_loss(struct apm2_call *call, uint64_t)
{
    if (subject_of(call)->is_lost)
        end_lost(call);
    else if (subject_of(call)->is_released)
        call_end(call, nullptr);
}

static const struct call_kind loss_kind = {
    .state_size = sizeof(struct held_call), .step = await_loss, .stop = stop_watching};

bool apm2_call_loss(struct apm2_held *held, struct apm2_call **ret_call,
                    struct apm2_error_detail *ret_detail)
{
    if (!session_enter(held->session, ret_detail))
        return false;
    struct apm2_call *call = call_new(held->session, CALL_PUBLIC, &loss_kind, CLOCK_NEVER);
    watch(call, held);
    engine_unlock(held->session->engine);
    return call_hand_out(call, ret_call);
}

/* ---- release ---- */

/* The outcome may have arrived together with the deadline, before the release has looked at it. */
static void await_release(struct apm2_call *call, uint64_t now_ms)
{
    struct release_report *report = call->state;

    if (call_is_late(call, now_ms))
        release_report_close(report);
    bool is_applied =
        report->receipt.fate == APM2_FATE_FINAL && report->receipt.code == OUTCOME_APPLIED;
    if (report->release == nullptr)
        call_end(call, is_applied ? nullptr : &report->why);
}

static void stop_release(struct apm2_call *call)
{
    struct release_report *report = call->state;

    release_report_close(report);
    call->receipt = report->receipt;
}

static const struct call_kind release_kind = {.state_size = sizeof(struct release_report),
                                              .step = await_release,

                                              .stop = stop_release};

struct apm2_call *call_release(struct apm2_held **held, uint64_t timeout_ms, enum call_mode mode,
                               struct apm2_error_detail *ret_detail)
{
    struct apm2_session *session = (*held)->session;
    struct engine *engine = session->engine;
    struct apm2_call *call = nullptr;

    if (engine_is_inherited(engine)) {
        *held = nullptr;
        (void)apm2_fail_forked(ret_detail);
        return nullptr;
    }
    engine_lock(engine);
    if (session->is_closed) {
        (void)apm2_fail(ret_detail, APM_ERR_CLOSED, nullptr);
    } else {
        call = call_new(session, mode, &release_kind, timeout_ms != 0 ? timeout_ms : TIMEOUT_MS);
        ((struct release_report *)call->state)->task = &call->task;
    }
    held_release(held, call != nullptr ? call->state : nullptr);
    engine_unlock(engine);
    return call;
}

bool apm2_call_release(struct apm2_held **held, uint64_t timeout_ms, struct apm2_call **ret_call,
                       struct apm2_error_detail *ret_detail)
{
    if (*held == nullptr)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "there is no lease to release");
    return call_hand_out(call_release(held, timeout_ms, CALL_PUBLIC, ret_detail), ret_call);
}
