/* apm2_call_acquire: gets a lease that somebody else renews.
 *
 *   ASKING -> QUEUED -> granted
 *      |         \----> LEAVING -> LEASE_CONFLICT
 *      \-> granted
 *
 * Unlike a take, it keeps nothing that a repeat could not learn from the cluster: the id of the
 * place is that of the first bundle with the request's nonce. */
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/lease/queue_wait.h"
#include "services/libapm2/lease/release.h"

#define ENDED_TEXT "the request took effect, but its grant or its place in the queue has ended"

struct acquisition {
    enum { ACQUIRE_ASKING, ACQUIRE_QUEUED, ACQUIRE_LEAVING, ACQUIRE_OVER } state;
    struct lease_name name;
    uint64_t ttl_ms;
    uint64_t wait_until_ms; /* 0: it does not wait */
    bool is_named;
    struct queue_wait *queue;
};

static struct acquisition *acquisition_of(const struct apm2_call *call)
{
    return call->state;
}

/* The request, the claim or the withdrawal that is under way or was the last. May be nullptr. */
static struct request *last_request(const struct apm2_call *call)
{
    const struct queue_wait *queue = acquisition_of(call)->queue;

    return queue != nullptr ? queue->claim : call->request;
}

static const struct apm2_receipt *receipt_of(struct apm2_call *call)
{
    return last_request(call) != nullptr ? request_receipt(last_request(call)) : &call->receipt;
}

static void explain_last(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    if (last_request(call) != nullptr)
        request_explain_as_outcome(last_request(call), ret_detail);
    else
        outcome_explain(acquisition_of(call)->queue->lacks_key ? OUTCOME_KEY_ROTATED_AWAY
                                                               : OUTCOME_LEASE_CONFLICT,
                        nullptr, ret_detail);
}

static void stop(struct apm2_call *call)
{
    struct acquisition *self = acquisition_of(call);
    bool is_wanted = self->is_named || self->state == ACQUIRE_OVER;
    struct release_plan plan = {.name = &self->name,
                                .type = self->wait_until_ms != 0 ? EVENT_LeaseAbandoned
                                                                 : EVENT_LeaseReleased,
                                .until_ms = io_now_ms() + QUEUE_PLACE_LIFE_MS + self->ttl_ms};

    if (!is_wanted && self->state != ACQUIRE_ASKING) {
        release_place(call->session, plan, last_request(call));
    } else if (!is_wanted && request_was_sent(call->request)) {
        request_lease_id(call->request, self->name.id);
        plan.request = call->request;
        call->request = nullptr;
        release_start(call->session, &plan);
    }
    queue_wait_free(&self->queue);
}

/* ---- ends ---- */

static void end(struct apm2_call *call, const struct apm2_error_detail *why)
{
    acquisition_of(call)->state = ACQUIRE_OVER;
    call_end(call, why);
}

static void end_lost(struct apm2_call *call)
{
    struct apm2_error_detail why;

    (void)apm2_fail(&why, APM_ERR_LEASE_LOST, ENDED_TEXT);
    end(call, &why);
}

/* A place that may still exist is taken back. */
static void end_refused(struct apm2_call *call)
{
    struct apm2_error_detail why;

    explain_last(call, &why);
    (acquisition_of(call)->state == ACQUIRE_ASKING ? end : call_end)(call, &why);
}

/* ---- steps ---- */

static void on_queued(struct apm2_call *call, uint64_t now_ms)
{
    struct acquisition *self = acquisition_of(call);
    enum queue_news news = queue_wait_step(self->queue, now_ms);

    if (news == QUEUE_GRANTED) {
        end(call, nullptr);
    } else if (news == QUEUE_GONE) {
        end_lost(call);
    } else if (news == QUEUE_REFUSED) {
        end_refused(call);
    } else if (now_ms < self->wait_until_ms) {
        task_at(&call->task, self->wait_until_ms);
    } else if (self->queue->claim == nullptr) {
        queue_wait_free(&self->queue);
        self->state = ACQUIRE_LEAVING;
        call->request = lease_submit_event(&call->task, EVENT_LeaseAbandoned, &self->name,
                                           lease_id_payload(&self->name));
    }
}

static void on_asked(struct apm2_call *call, uint64_t now_ms)
{
    struct acquisition *self = acquisition_of(call);
    const struct apm2_receipt *receipt = &call->request->receipt;

    request_lease_id(call->request, self->name.id);
    const struct queue_plan plan = {&self->name, receipt->height,
                                    lease_name_is(&self->name, receipt), true};
    if (!request_had(call->request, OUTCOME_APPLIED)) {
        end_refused(call);
    } else if (self->wait_until_ms != 0) {
        self->state = ACQUIRE_QUEUED;
        self->queue = queue_wait_new(&call->task, &plan);
        request_free(&call->request);
        on_queued(call, now_ms);
    } else if (plan.is_granted) {
        end(call, nullptr);
    } else {
        end_lost(call);
    }
}

/* A repeat of this request may have claimed the grant meanwhile. */
static void on_left(struct apm2_call *call)
{
    const struct apm2_receipt *receipt = &call->request->receipt;
    struct apm2_error_detail why;

    outcome_explain(OUTCOME_LEASE_CONFLICT, receipt->has_lease ? &receipt->lease : nullptr, &why);
    if (request_had(call->request, OUTCOME_APPLIED) ||
        request_had(call->request, OUTCOME_LEASE_LOST))
        end(call, lease_name_is(&acquisition_of(call)->name, receipt) ? nullptr : &why);
    else
        end_refused(call);
}

static void step(struct apm2_call *call, uint64_t now_ms)
{
    if (acquisition_of(call)->state == ACQUIRE_QUEUED)
        on_queued(call, now_ms);
    else if (request_is_done(call->request) && acquisition_of(call)->state == ACQUIRE_ASKING)
        on_asked(call, now_ms);
    else if (request_is_done(call->request))
        on_left(call);
}

static const struct call_kind kind = {
    sizeof(struct acquisition), step, explain_last, receipt_of, stop, nullptr};

static void ask(struct apm2_call *call, const struct apm2_acquisition *options)
{
    json_t *payload =
        json_pack("{s:s, s:I}", "holder", options->holder, "ttl_ms", (json_int_t)options->ttl_ms);

    if (options->session != nullptr)
        (void)json_object_set_new(payload, "session",
                                  json_of_hex(options->session, APM2_HASH_BYTES));
    call->request = lease_submit_named(
        &call->task, options->wait_ms > 0 ? EVENT_LeaseAwaited : EVENT_LeaseIssued,
        &acquisition_of(call)->name, payload, options->request_id);
}

bool apm2_call_acquire(struct apm2_session *session, const struct apm2_acquisition *options,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    const struct apm2_lease_options lease = {.space = session->space,
                                             .resource = options->resource,
                                             .holder = options->holder,
                                             .ttl_ms = options->ttl_ms};
    struct apm2_call *call = nullptr;

    if (!session_enter(session, ret_detail))
        return false;
    if (lease_options_check(session->engine, &lease, ret_detail)) {
        call =
            call_new(session, CALL_PUBLIC, &kind, after_ms(options->wait_ms, options->timeout_ms));
        struct acquisition *acquisition = acquisition_of(call);
        acquisition->ttl_ms = options->ttl_ms;
        acquisition->is_named = options->request_id != nullptr;
        if (options->wait_ms > 0)
            acquisition->wait_until_ms = after_ms(io_now_ms(), options->wait_ms);
        memcpy(acquisition->name.space, session->space, sizeof(acquisition->name.space));
        (void)snprintf(acquisition->name.resource, sizeof(acquisition->name.resource), "%s",
                       options->resource);

        ask(call, options);
    }
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}
