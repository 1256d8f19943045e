/* apm2_call_acquire: gets a lease that somebody else renews.
 *
 *   ASKING -> QUEUED -> CLAIMING -> granted
 *      |         \----> LEAVING  -> LEASE_CONFLICT
 *      \-> granted
 *
 * Unlike a take, it keeps nothing that a repeat could not learn from the cluster: the id of the
 * place is that of the first bundle with the request's nonce. */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "services/libapm2/call.h"

/* A place lasts ten minutes. */
#define REFRESH_MS 180000u
#define REFRESH_MIN_MS 1000u
#define PLACE_LIFE_MS 610000u

#define ENDED_TEXT "the request took effect, but its grant or its place in the queue has ended"

struct acquisition {
    enum { ACQUIRE_ASKING, ACQUIRE_QUEUED, ACQUIRE_CLAIMING, ACQUIRE_LEAVING, ACQUIRE_OVER } state;
    struct lease_name name;
    uint64_t ttl_ms;
    uint64_t wait_until_ms; /* 0: it does not wait */
    bool is_named;
    struct place_watch *watch;
    uint64_t claimed_ms, claim_ms; /* when the place was last claimed, and is to be again */
};

static void take_back(struct apm2_call *call, enum event_type type, struct request *undecided)
{
    const struct release_plan plan = {
        .name = &call->acquisition->name,
        .type = type,
        .until_ms = clock_boot_ms() + PLACE_LIFE_MS + call->acquisition->ttl_ms,
        .request = undecided,
    };

    release_start(call->session, &plan);
}

void call_acquire_stop(struct apm2_call *call)
{
    struct acquisition *acquisition = call->acquisition;
    if (acquisition == NULL)
        return;

    bool is_wanted = acquisition->is_named || acquisition->state == ACQUIRE_OVER;
    if (!is_wanted && acquisition->state != ACQUIRE_ASKING) {
        take_back(call, EVENT_LeaseAbandoned, NULL);
        if (request_was_sent(call->request)) /* a claim may still meet the grant */
            take_back(call, EVENT_LeaseReleased, NULL);
    } else if (!is_wanted && request_was_sent(call->request)) {
        request_lease_id(call->request, acquisition->name.id);
        take_back(call,
                  acquisition->wait_until_ms != 0 ? EVENT_LeaseAbandoned : EVENT_LeaseReleased,
                  call->request);
        call->request = NULL;
    }
    place_watch_free(&acquisition->watch);
    free(acquisition);
    call->acquisition = NULL;
}

/* ---- ends ---- */

static void end(struct apm2_call *call, const struct apm2_error_detail *why)
{
    call->acquisition->state = ACQUIRE_OVER;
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

    request_explain(call->request, &why);
    if (call->request->receipt.fate == APM2_FATE_REFUSED)
        call_name_refusal(&why);
    if (call->acquisition->state == ACQUIRE_ASKING)
        end(call, &why);
    else if (request_had(call->request, OUTCOME_LEASE_LOST))
        end_lost(call);
    else
        call_end(call, &why);
}

static void end_waited(struct apm2_call *call)
{
    const struct apm2_receipt *receipt = &call->request->receipt;
    struct apm2_error_detail why;

    if (lease_name_is(&call->acquisition->name, receipt)) {
        end(call, NULL); /* a repeat of this request has claimed it */
        return;
    }
    outcome_explain(OUTCOME_LEASE_CONFLICT, receipt->has_lease ? &receipt->lease : NULL, &why);
    end(call, &why);
}

/* ---- steps ---- */

static void submit(struct apm2_call *call, enum event_type type, uint64_t now_ms)
{
    struct acquisition *acquisition = call->acquisition;

    place_watch_free(&acquisition->watch);
    request_free(&call->request);
    acquisition->claimed_ms = now_ms;
    call->request = lease_submit_event(&call->task, type, &acquisition->name,
                                       lease_id_payload(&acquisition->name));
}

static void watch_place(struct apm2_call *call, uint64_t now_ms)
{
    struct acquisition *acquisition = call->acquisition;
    const struct place_report report = place_watch_step(acquisition->watch, now_ms);

    if (report.state == PLACE_CALLED)
        acquisition->claim_ms =
            earlier_ms(acquisition->claim_ms, acquisition->claimed_ms + REFRESH_MIN_MS);
    if (report.state == PLACE_GONE) {
        end_lost(call);
    } else if (report.state == PLACE_GRANTED) {
        acquisition->state = ACQUIRE_CLAIMING;
        submit(call, EVENT_LeaseClaimed, now_ms);
    } else if (now_ms >= acquisition->wait_until_ms) {
        acquisition->state = ACQUIRE_LEAVING;
        submit(call, EVENT_LeaseAbandoned, now_ms);
    } else if (now_ms >= acquisition->claim_ms) {
        submit(call, EVENT_LeaseClaimed, now_ms);
    } else {
        task_at(&call->task, earlier_ms(acquisition->claim_ms, acquisition->wait_until_ms));
    }
}

/* A block grants at its end, so a grant that comes with an outcome has yet to be claimed. */
static void on_applied(struct apm2_call *call, uint64_t now_ms)
{
    struct acquisition *acquisition = call->acquisition;
    bool is_granted = lease_name_is(&acquisition->name, &call->request->receipt);
    bool is_last = acquisition->wait_until_ms == 0 || acquisition->state == ACQUIRE_CLAIMING;

    if (is_last && is_granted) {
        end(call, NULL);
    } else if (is_last) {
        end_lost(call);
    } else if (is_granted) {
        acquisition->state = ACQUIRE_CLAIMING;
        submit(call, EVENT_LeaseClaimed, now_ms);
    } else {
        acquisition->state = ACQUIRE_QUEUED;
        acquisition->claim_ms = now_ms + REFRESH_MS;
        acquisition->watch =
            place_watch_new(&call->task, &acquisition->name, call->request->receipt.height);
        request_free(&call->request);
        watch_place(call, now_ms);
    }
}

static void step(struct apm2_call *call, uint64_t now_ms)
{
    struct acquisition *acquisition = call->acquisition;

    if (call->request == NULL) {
        watch_place(call, now_ms);
        return;
    }
    if (!request_is_done(call->request))
        return;
    if (acquisition->state == ACQUIRE_ASKING)
        request_lease_id(call->request, acquisition->name.id);
    bool is_applied = request_had(call->request, OUTCOME_APPLIED);
    if (acquisition->state == ACQUIRE_LEAVING &&
        (is_applied || request_had(call->request, OUTCOME_LEASE_LOST)))
        end_waited(call);
    else if (is_applied)
        on_applied(call, now_ms);
    else
        end_refused(call);
}

static void ask(struct apm2_call *call, const struct apm2_acquisition *options)
{
    json_t *payload =
        json_pack("{s:s, s:I}", "holder", options->holder, "ttl_ms", (json_int_t)options->ttl_ms);

    if (options->session != NULL)
        (void)json_object_set_new(payload, "session",
                                  json_of_hex(options->session, APM2_HASH_BYTES));
    call->request = lease_submit_event(
        &call->task, options->wait_ms > 0 ? EVENT_LeaseAwaited : EVENT_LeaseIssued,
        &call->acquisition->name, payload);
    if (options->request_id != NULL) {
        call->request->nonce = apm2_request_nonce(options->request_id, 0);
        call->request->flags |= REQUEST_NAMED;
    }
}

bool apm2_call_acquire(struct apm2_session *session, const struct apm2_acquisition *options,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    const struct apm2_lease_options lease = {.space = session->space,
                                             .resource = options->resource,
                                             .holder = options->holder,
                                             .ttl_ms = options->ttl_ms};
    struct apm2_call *call = NULL;

    if (!session_enter(session, ret_detail))
        return false;
    if (lease_options_check(session->engine, &lease, ret_detail)) {
        struct acquisition *acquisition = mem_new(1, sizeof(*acquisition));
        acquisition->ttl_ms = options->ttl_ms;
        acquisition->is_named = options->request_id != NULL;
        if (options->wait_ms > 0)
            acquisition->wait_until_ms = after_ms(clock_boot_ms(), options->wait_ms);
        memcpy(acquisition->name.space, session->space, sizeof(acquisition->name.space));
        (void)snprintf(acquisition->name.resource, sizeof(acquisition->name.resource), "%s",
                       options->resource);
        call =
            call_new(session, CALL_PUBLIC, step, after_ms(options->wait_ms, options->timeout_ms));
        call->acquisition = acquisition;
        ask(call, options);
    }
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}
