/* Calls that take, check, release or watch a lease. */
#include <stdio.h>
#include <unistd.h>

#include "services/libapm2/call.h"

#define TIMEOUT_MS 30000u
/* For the answer to a request that was made just before the wait was over. */
#define ALLOWANCE_MS 5000u

/* ---- take ---- */

static void await_take(struct apm2_call *call, uint64_t now_ms)
{
    (void)now_ms;
    if (call->take->state != TAKE_DONE)
        return;
    call->held = take_collect(call->take);
    if (call->held != NULL)
        list_append(&call->session->helds, &call->held->link);
    call_end(call, call->held != NULL ? NULL : &call->take->why);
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
    struct apm2_call *call = NULL;
    char holder[EVENT_HOLDER_MAX + 1];

    if (!has_known_size(options, ret_detail) || !session_enter(session, ret_detail))
        return NULL;
    struct take_plan plan = {.options = *options, .period_max_ms = CLOCK_NEVER};
    name_holder(holder);
    plan.options.holder = options->holder != NULL ? options->holder : holder;
    plan.options.space = options->space != NULL ? options->space : session->space;
    plan.options.ttl_ms = options->ttl_ms != 0 ? options->ttl_ms : session->ttl_ms;
    if (lease_options_check(session->engine, &plan.options, ret_detail)) {
        call = call_new(session, mode, await_take, take_timeout_ms(options));
        call->take = take_start(session, &plan, &call->task);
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

static void watch(struct apm2_call *call, struct apm2_held *held)
{
    call->subject = held;
    held->n_references++;
    call->on_subject.task = &call->task;
    list_append(&held->watchers, &call->on_subject.link);
}

static void end_lost(struct apm2_call *call)
{
    struct apm2_error_detail why;
    char text[EVENT_RESOURCE_MAX + 40];

    (void)snprintf(text, sizeof(text), "the lease on %s has ended", call->subject->name.resource);
    (void)apm2_fail(&why, APM_ERR_LEASE_LOST, text);
    call_end(call, &why);
}

static void await_check(struct apm2_call *call, uint64_t now_ms)
{
    struct apm2_error_detail why;
    bool is_answered = request_is_done(call->request) && call->request->answer != NULL;

    if (is_answered)
        held_hear(call->subject, call->request->answer);
    if (held_left_ms(call->subject, now_ms) == 0) {
        end_lost(call);
    } else if (request_is_done(call->request)) {
        request_explain(call->request, &why);
        call_end(call, is_answered ? NULL : &why);
    }
}

struct apm2_call *call_check(struct apm2_held *held, uint64_t timeout_ms, enum call_mode mode,
                             struct apm2_error_detail *ret_detail)
{
    if (!session_enter(held->session, ret_detail))
        return NULL;
    uint64_t left_ms = held_left_ms(held, clock_boot_ms());
    struct apm2_call *call =
        call_new(held->session, mode, await_check, timeout_ms != 0 ? timeout_ms : left_ms);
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

static void await_loss(struct apm2_call *call, uint64_t now_ms)
{
    (void)now_ms;
    if (call->subject->is_lost)
        end_lost(call);
    else if (call->subject->is_released)
        call_end(call, NULL);
}

bool apm2_call_loss(struct apm2_held *held, struct apm2_call **ret_call,
                    struct apm2_error_detail *ret_detail)
{
    if (!session_enter(held->session, ret_detail))
        return false;
    struct apm2_call *call = call_new(held->session, CALL_PUBLIC, await_loss, CLOCK_NEVER);
    watch(call, held);
    call->awaits_loss = true;
    held->n_loss_calls++;
    task_soon(&held->task);
    engine_unlock(held->session->engine);
    return call_hand_out(call, ret_call);
}

/* ---- release ---- */

static void await_release(struct apm2_call *call, uint64_t now_ms)
{
    const struct release_report *report = &call->report;
    bool is_applied =
        report->receipt.fate == APM2_FATE_FINAL && report->receipt.code == OUTCOME_APPLIED;

    (void)now_ms;
    if (report->release == NULL)
        call_end(call, is_applied ? NULL : &report->why);
}

struct apm2_call *call_release(struct apm2_held **held, uint64_t timeout_ms, enum call_mode mode,
                               struct apm2_error_detail *ret_detail)
{
    struct apm2_session *session = (*held)->session;
    struct engine *engine = session->engine;
    struct apm2_call *call = NULL;

    if (engine_is_inherited(engine)) {
        *held = NULL;
        (void)apm2_fail_forked(ret_detail);
        return NULL;
    }
    engine_lock(engine);
    if (session->is_closed) {
        (void)apm2_fail(ret_detail, APM_ERR_CLOSED, NULL);
    } else {
        call = call_new(session, mode, await_release, timeout_ms != 0 ? timeout_ms : TIMEOUT_MS);
        call->report.task = &call->task;
    }
    held_release(held, call != NULL ? &call->report : NULL);
    engine_unlock(engine);
    return call;
}

bool apm2_call_release(struct apm2_held **held, uint64_t timeout_ms, struct apm2_call **ret_call,
                       struct apm2_error_detail *ret_detail)
{
    if (*held == NULL)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "there is no lease to release");
    return call_hand_out(call_release(held, timeout_ms, CALL_PUBLIC, ret_detail), ret_call);
}
