#include "services/libapm2/lease/held.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/engine/session.h"
#include "services/libapm2/confirm/quorum_read.h"

/* A holder that is done by then saves the claim, and its release does not wait behind one. */
constexpr unsigned CLAIM_DELAY_MS = 50;

static void tell_change(struct apm2_held *held)
{
    tasks_soon(&held->watchers);
    session_tell_news(held->session);
}

static void stop(struct apm2_held *held)
{
    request_free(&held->renewal);
    request_free(&held->look);
    task_cancel(&held->task);
    tell_change(held);
}

static void lose(struct apm2_held *held)
{
    held->is_lost = true;
    stop(held);
}

/* Apart from the end of its session lease. */
static uint64_t own_end_ms(const struct apm2_held *held)
{
    if (held->use.lease == nullptr)
        return held->term.ends_ms;
    return min_u64(held->term.ends_ms, held->seen_ms + held->use.lease->ttl_ms);
}

uint64_t held_left_ms(const struct apm2_held *held, uint64_t now_ms)
{
    uint64_t ends_ms = own_end_ms(held);

    if (held->use.lease != nullptr)
        ends_ms = min_u64(ends_ms, session_lease_ends_ms(held->use.lease));
    return !held->is_lost && !held->is_released && now_ms < ends_ms ? ends_ms - now_ms : 0;
}

/* ---- renewing ---- */

/* Nodes report the present expiry of the session lease as that of a lease that ends with it. Once
 * such a lease has its full ttl, only its session lease limits it. */
static void set_term(struct apm2_held *held, uint64_t span_ms, uint64_t latest_ms)
{
    bool follows_session = held->use.lease != nullptr && span_ms == held->ttl_ms;
    const struct lease_news_times times = {.span_ms = span_ms,
                                           .latest_ms = latest_ms,
                                           .expires_ms = follows_session ? CLOCK_NEVER
                                                                         : held->lease.expires_ms,
                                           .now_ms = io_now_ms(),
                                           .wall_ms = io_wall_ms()};

    held->term = lease_term_of(&times, held->period_max_ms);
}

void held_renew_now(struct apm2_held *held)
{
    const uint64_t ttl_ms = max_u64(held->ttl_ms, held->least_ms);
    const bool is_claim = held->is_provisional && ttl_ms == held->ttl_ms; /* a renewal claims too */
    json_t *payload = lease_id_payload(&held->name);

    if (!is_claim)
        (void)json_object_set_new(payload, "ttl_ms", json_integer((json_int_t)ttl_ms));
    held->renewal = lease_submit_event(
        &held->task, is_claim ? EVENT_LeaseClaimed : EVENT_LeaseRenewed, &held->name, payload);
}

static void finish_renewal(struct apm2_held *held, uint64_t now_ms)
{
    const struct request *renewal = held->renewal;
    bool is_applied = request_had(renewal, OUTCOME_APPLIED);

    held->receipt = renewal->receipt;
    if (is_applied && lease_name_is(&held->name, &renewal->receipt)) {
        /* A second claim is applied, too, and changes nothing. */
        uint64_t asked_ms = held->claimed_ms != 0 ? held->claimed_ms : renewal->began_ms;
        held->lease = renewal->receipt.lease;
        held->seen_ms = max_u64(held->seen_ms, asked_ms);
        set_term(held, held->ttl_ms, asked_ms + held->ttl_ms);
        held->is_provisional = held->is_refused = false;
        held->claimed_ms = held->least_ms = 0;
        held->n_renewals++;
    } else if (is_applied || request_had(renewal, OUTCOME_LEASE_LOST)) {
        held->is_lost = true;
    } else {
        held->is_refused = true;
        held->term.renew_ms = now_ms + lease_retry_ms(held->term.span_ms);
    }
    request_free(&held->renewal);
    tell_change(held);
}

/* ---- is it still there? ---- */

struct request *held_ask(const struct apm2_held *held, struct task *owner)
{
    return quorum_request_urgently(owner, "leases", lease_question_args(&held->name));
}

void held_hear(struct apm2_held *held, const struct request *look)
{
    json_t *body = answer_read(look->answer);
    const json_t *token =
        json_object_get(json_array_get(json_object_get(body, "leases"), 0), "token");

    if (token == nullptr || json_integer_value(token) != (json_int_t)held->lease.token)
        lose(held);
    else if (held_left_ms(held, io_now_ms()) > 0)
        held->seen_ms = max_u64(held->seen_ms, look->began_ms);
    json_decref(body);
}

static void finish_look(struct apm2_held *held, uint64_t now_ms)
{
    struct request *look = held->look;

    held->look = nullptr;
    held->next_look_ms = now_ms + lease_retry_ms(held->use.lease->ttl_ms);
    if (look->answer != nullptr)
        held_hear(held, look);
    request_free(&look);
}

static void consult_list(struct apm2_held *held)
{
    const struct member_list *list = &held->use.lease->members;

    if (list->listed_ms > held->seen_ms && member_list_shows(list, held->token))
        held->seen_ms = list->listed_ms;
}

/* CLOCK_NEVER: its own renewals tell. One of many asks only if the list lacks it, or is late. */
static uint64_t look_ms(const struct apm2_held *held)
{
    if (held->use.lease == nullptr || held->look != nullptr)
        return CLOCK_NEVER;
    const struct member_list *list = &held->use.lease->members;
    const uint64_t n_periods = list->listed_ms > held->seen_ms ? 0
                               : member_list_is_used(list)     ? 2
                                                               : 1;

    return max_u64(held->seen_ms + n_periods * held->use.lease->ttl_ms / MEMBER_LOOKS_IN_TTL,
                   held->next_look_ms);
}

/* ---- the task ---- */

static uint64_t renew_ms(const struct apm2_held *held)
{
    return held->renewal == nullptr && !held->is_paused ? held->term.renew_ms : CLOCK_NEVER;
}

static void keep(struct apm2_held *held, uint64_t now_ms)
{
    if (now_ms >= renew_ms(held))
        held_renew_now(held);
    if (held->use.lease != nullptr)
        consult_list(held);
    if (now_ms >= look_ms(held))
        held->look = held_ask(held, &held->task);
    task_at(&held->task, min_u64(own_end_ms(held), min_u64(renew_ms(held), look_ms(held))));
}

static void step(struct task *task, uint64_t now_ms)
{
    struct apm2_held *held = OWNER_OF(task, struct apm2_held, task);

    if (held->is_lost || held->is_released)
        return;
    /* Once the program may have seen that no time is left, no renewal brings the lease back. */
    bool has_run_out = held->is_in_use && held_left_ms(held, now_ms) == 0;
    if (!has_run_out && request_is_done(held->renewal))
        finish_renewal(held, now_ms);
    if (request_is_done(held->look))
        finish_look(held, now_ms);
    if (held->is_lost || has_run_out || (held->use.lease != nullptr && held->use.lease->is_over))
        lose(held);
    else if (held->is_in_use)
        keep(held, now_ms);
}

/* ---- life ---- */

struct apm2_held *held_new(struct apm2_session *session, const struct held_grant *grant)
{
    struct apm2_held *held = mem_new(1, sizeof(*held));

    *held = (struct apm2_held){.task = {.engine = session->engine, .step = step},
                               .session = session_ref(session),
                               .n_references = 1,
                               .name = *grant->name,
                               .lease = *grant->lease,
                               .token = grant->lease->token,
                               .ttl_ms = grant->ttl_ms,
                               .period_max_ms = grant->period_max_ms,
                               .is_provisional = grant->is_provisional,
                               .claimed_ms = grant->claimed_ms,
                               .seen_ms = grant->seen_ms};
    uint64_t span_ms = grant->span_ms;
    if (grant->session_lease != nullptr) {
        session_lease_share(grant->session_lease, &held->task, &held->use);
        member_list_add(&grant->session_lease->members, grant->name);
        if (member_list_is_used(&grant->session_lease->members))
            task_at(&grant->session_lease->task, grant->session_lease->members.next_ms);
        if (span_ms < grant->ttl_ms)
            span_ms = min_u64(span_ms, grant->session_lease->ttl_ms);
    }
    set_term(held, span_ms, grant->latest_ms);
    return held;
}

void held_begin_use(struct apm2_held *held)
{
    held->is_in_use = true;
    if (held->term.span_ms < held->ttl_ms)
        held->term.renew_ms = min_u64(held->term.renew_ms, io_now_ms() + CLAIM_DELAY_MS);
    task_soon(&held->task);
}

void held_pause(struct apm2_held *held, bool is_paused)
{
    if (held->is_paused && !is_paused)
        task_soon(&held->task);
    held->is_paused = is_paused;
}

void held_unref(struct apm2_held *held)
{
    if (--held->n_references > 0)
        return;
    task_cancel(&held->task);
    session_unref(held->session);
    free(held);
}

static void let_go(struct apm2_held *held)
{
    held->is_released = true;
    list_remove(&held->link);
    if (held->use.lease != nullptr)
        member_list_remove(&held->use.lease->members);
    session_lease_leave(&held->use);
    stop(held);
}

static void start_release(struct apm2_held *held, enum event_type type,
                          struct release_report *report)
{
    const struct release_plan plan = {.name = &held->name,
                                      .type = type,
                                      .session_lease = held->use.lease,
                                      .until_ms = io_now_ms() + held->ttl_ms,
                                      .report = report};

    release_start(held->session, &plan);
}

void held_release(struct apm2_held **held, struct release_report *report)
{
    if (!(*held)->is_released) {
        start_release(*held, EVENT_LeaseReleased, report);
        let_go(*held);
    }
    held_unref(*held);
    *held = nullptr;
}

void held_take_back(struct apm2_held **held)
{
    struct apm2_held *self = *held;
    if (self == nullptr)
        return;

    /* Abandoning needs no right but the one to ask for the lease. */
    bool is_unclaimed = self->is_provisional && self->renewal == nullptr && self->claimed_ms == 0;
    bool has_ended =
        self->receipt.fate == APM2_FATE_FINAL && self->receipt.code == OUTCOME_LEASE_LOST;
    if (!self->is_released && !has_ended)
        start_release(self, is_unclaimed ? EVENT_LeaseAbandoned : EVENT_LeaseReleased, nullptr);
    let_go(self);
    held_unref(self);
    *held = nullptr;
}

void helds_end_all(struct apm2_session *session)
{
    while (session->helds.first != nullptr) {
        struct apm2_held *held = OWNER_OF(session->helds.first, struct apm2_held, link);
        if (held->use.lease == nullptr)
            start_release(held, EVENT_LeaseReleased, nullptr);
        let_go(held);
    }
}

/* ---- for programs ---- */

uint64_t apm2_held_token(const struct apm2_held *held)
{
    return held->token;
}

const char *apm2_held_resource(const struct apm2_held *held)
{
    return held->name.resource;
}

const uint8_t *apm2_held_id(const struct apm2_held *held)
{
    return held->name.id;
}

uint64_t apm2_held_left_ms(const struct apm2_held *held)
{
    if (!session_enter(held->session, nullptr))
        return 0;
    uint64_t left_ms = held_left_ms(held, io_now_ms());
    engine_unlock(held->session->engine);
    return left_ms;
}

void apm2_held_state(const struct apm2_held *held, struct apm2_held_state *ret_state)
{
    engine_lock(held->session->engine);
    *ret_state = (struct apm2_held_state){.lease = held->lease,
                                          .ends_ms = held->term.ends_ms,
                                          .span_ms = held->term.span_ms,
                                          .n_renewals = held->n_renewals,
                                          .is_lost = held->is_lost,
                                          .is_refused = held->is_refused,
                                          .receipt = held->receipt};
    engine_unlock(held->session->engine);
}

void apm2_held_leave(struct apm2_held **held)
{
    struct engine *engine = (*held)->session->engine;

    engine_lock(engine);
    let_go(*held);
    held_unref(*held);
    engine_unlock(engine);
    *held = nullptr;
}
