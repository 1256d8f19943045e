#include "services/libapm2/lease/take.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/engine/session.h"
#include "services/libapm2/confirm/quorum_read.h"

/* It ends with its session lease anyway. */
#define MEMBER_TTL_MS EVENT_TTL_MAX_MS
/* For the release of idle session leases, and between looks whether that is over. */
constexpr unsigned ROOM_MS = 2000;
constexpr unsigned ROOM_POLL_MS = 5;
constexpr unsigned POLL_MS = 250;
constexpr unsigned QUEUED_LOOK_MS = 5000;
constexpr unsigned REVIEW_MS = 30000;

/* Each function of a state returns true if the take has entered a state, the same one or another,
 * and false if it waits. */

static bool enter(struct take *take, enum take_state state)
{
    request_free(&take->request);
    request_free(&take->look);
    queue_wait_free(&take->queue);
    take->state = state;
    take->next_ms = 0;
    if (state == TAKE_DONE)
        task_soon(take->owner);
    return true;
}

static bool wait_until(struct take *take, uint64_t at_ms)
{
    task_at(&take->task, at_ms);
    return false;
}

static uint64_t full_ttl_ms(const struct take *take)
{
    return take->is_standalone ? take->ttl_ms : MEMBER_TTL_MS;
}

/* ---- taking back ---- */

static void take_back(struct take *take)
{
    const struct release_plan plan = {
        .name = &take->name,
        .type = take->type == EVENT_LeaseAwaited ? EVENT_LeaseAbandoned : EVENT_LeaseReleased,
        .session_lease = take->use.lease,
        .until_ms = io_now_ms() + QUEUE_PLACE_LIFE_MS + take->ttl_ms,
        .request = take->request};

    list_remove(&take->on_held.link);
    held_take_back(&take->held);
    if (take->state == TAKE_ASKING && request_was_sent(take->request)) {
        request_lease_id(take->request, take->name.id);
        release_start(take->session, &plan);
        take->request = nullptr;
    } else if (take->state == TAKE_QUEUED) {
        release_place(take->session, plan,
                      request_is_done(take->queue->claim) ? nullptr : take->queue->claim);
    }
}

/* ---- no lease yet ---- */

static void show_blocker(struct take *take, const char *holder, uint64_t expires_ms)
{
    struct apm2_lease *blocker = &take->shown.blocker;

    take->shown.is_blocked = true;
    blocker->expires_ms = expires_ms;
    (void)snprintf(blocker->holder, sizeof(blocker->holder), "%s", holder);
    make_printable(blocker->holder);
    session_tell_news(take->session);
}

static bool end_wait(struct take *take)
{
    take_back(take);
    take->outcome = OUTCOME_LEASE_CONFLICT;
    take_explain_conflict(take, &take->why);
    return enter(take, TAKE_DONE);
}

static void note_failure(struct take *take, struct request *request)
{
    const struct apm2_receipt *receipt = &request->receipt;

    take->receipt = *receipt;
    request_explain(request, &take->why);
    take->outcome = lease_outcome_of(receipt);
    if (take->outcome == OUTCOME_LEASE_TTL_TOO_LONG)
        take_name_longest_ttl(take);
}

static void show_key_state(struct take *take, bool lacks_key)
{
    if (take->shown.lacks_key != lacks_key)
        session_tell_news(take->session);
    take->shown.lacks_key = lacks_key;
}

/* `outcome` and `why` say what has happened. */
static bool go_on(struct take *take, uint64_t now_ms)
{
    const struct take_facts facts = {
        .outcome = take->outcome,
        .may_wait = now_ms < take->wait_until_ms,
        .has_waited = take->has_waited,
        .was_queueing = take->state == TAKE_ASKING && take->type == EVENT_LeaseAwaited,
        .n_retries = take->n_retries,
    };
    uint64_t resume_ms =
        min_u64(now_ms + take_pause_ms(take->n_pauses, apm2_nonce()), take->wait_until_ms);
    bool has_ended =
        take->outcome == OUTCOME_LEASE_LOST || take->outcome == OUTCOME_LEASE_NO_SESSION;

    if (has_ended)
        take_note_early_end(take);
    switch (take_next_move(&facts)) {
    case TAKE_FAIL:
        if ((has_ended || take->outcome == OUTCOME_LEASE_CONFLICT) && take_is_ttl_to_blame(take))
            (void)apm2_fail(&take->why, APM_ERR_FAILED, TAKE_EXPIRED_TEXT);
        break;
    case TAKE_RETRY:
        take->n_retries++;
        return enter(take, TAKE_TERMS);
    case TAKE_PAUSE:
        take->n_pauses++;
        show_key_state(take, take->outcome == OUTCOME_KEY_ROTATED_AWAY);
        (void)enter(take, TAKE_PAUSED);
        take->next_ms = resume_ms;
        return true;
    case TAKE_POLL:
        take->n_pauses++;
        take->has_waited = take->skips_queue = true;
        take->look_ms = resume_ms;
        if (take->review_ms <= now_ms)
            take->review_ms = now_ms + REVIEW_MS;
        return enter(take, TAKE_POLLING);
    }
    return enter(take, TAKE_DONE);
}

static bool lose_grant(struct take *take, enum apm_err err, const char *text, uint64_t now_ms)
{
    take->outcome = OUTCOME_LEASE_LOST;
    take->has_outlived_ttl |= err == APM_ERR_FAILED;
    (void)apm2_fail(&take->why, err, text);
    return go_on(take, now_ms);
}

/* ---- TERMS ---- */

static bool join_session(struct take *take, uint64_t now_ms)
{
    const struct session_lease_need need = {&take->name, &take->terms, take->ttl_ms};

    (void)enter(take, TAKE_SESSION);
    if (!take->is_standalone && session_lease_join(take->session, &need, &take->task, &take->use))
        take->next_ms = now_ms + ROOM_MS + engine_allowance_ms(take->task.engine);
    return true;
}

static bool on_terms(struct take *take, uint64_t now_ms)
{
    if (take->has_given_terms)
        return join_session(take, now_ms);
    if (take->request == nullptr) {
        /* The scope decides which leases end together, so a session needs the current one. */
        take->request = lease_ask_terms(&take->task, &take->name, take->is_standalone);
        take->terms_key = take->task.engine->key.n_changes;
    }
    if (!request_is_done(take->request))
        return false;
    if (take->terms_key != take->task.engine->key.n_changes)
        return enter(take, TAKE_TERMS);
    take->terms = lease_read_terms(take->request->answer, take->name.resource);
    take->skips_queue = false;
    take->is_reviewing = false;
    return join_session(take, now_ms);
}

/* ---- SESSION ---- */

static bool ask(struct take *take, uint64_t now_ms)
{
    bool queues = !take->skips_queue && now_ms < take->wait_until_ms;
    bool is_short = !queues && take_begins_short(&take->terms, take->ttl_ms);
    char id[2 * APM2_HASH_BYTES + 1];

    (void)enter(take, TAKE_ASKING);
    take->type = queues ? EVENT_LeaseAwaited : EVENT_LeaseIssued;
    take->asked_ttl_ms = is_short ? LEASE_FIRST_TTL_MS : full_ttl_ms(take);
    json_t *payload =
        json_pack("{s:s, s:I}", "holder", take->holder, "ttl_ms", (json_int_t)take->asked_ttl_ms);
    if (take->use.lease != nullptr) {
        hex_encode(take->use.lease->name.id, APM2_HASH_BYTES, id);
        (void)json_object_set_new(payload, "session", json_string(id));
    }
    take->request = lease_submit_event(&take->task, take->type, &take->name, payload);
    return true;
}

static bool on_session(struct take *take, uint64_t now_ms)
{
    const struct session_lease *lease = take->use.lease;

    if (lease == nullptr)
        return ask(take, now_ms);
    if (lease->has_failed) {
        take->outcome = lease->outcome;
        take->why = lease->why;
        return go_on(take, now_ms);
    }
    if (lease->is_over)
        return lose_grant(take, APM_ERR_LEASE_LOST, "the session's own lease has ended already",
                          now_ms);
    if (lease->held == nullptr)
        return false;
    if (take->session->n_releasing > 0 && now_ms < take->next_ms)
        return wait_until(take, now_ms + ROOM_POLL_MS);
    return ask(take, now_ms);
}

/* ---- ASKING ---- */

static uint64_t granted_ttl_ms(const struct take *take)
{
    const struct genesis *genesis = take->task.engine->cluster->genesis;

    if (take->type != EVENT_LeaseAwaited)
        return take->asked_ttl_ms;
    return lease_provisional_ms(take->asked_ttl_ms, genesis->parameters.time_ahead_max_ms);
}

/* The validators' report of a grant from the queue ends with the session lease at the latest. */
static uint64_t seen_ms_of(const struct take *take, uint64_t latest_ms)
{
    const bool is_reported = take->state == TAKE_QUEUED && take->queue->claim == nullptr;

    return minus_u64(latest_ms,
                     min_u64(granted_ttl_ms(take), is_reported ? take->ttl_ms : CLOCK_NEVER));
}

static bool settle(struct take *take, const struct apm2_lease *lease, uint64_t latest_ms,
                   uint64_t claimed_ms)
{
    const struct held_grant grant = {.name = &take->name,
                                     .lease = lease,
                                     .session_lease = take->use.lease,
                                     .ttl_ms = full_ttl_ms(take),
                                     .period_max_ms = take->period_max_ms,
                                     .span_ms = granted_ttl_ms(take),
                                     .latest_ms = latest_ms,
                                     .seen_ms = seen_ms_of(take, latest_ms),
                                     .is_provisional = take->type == EVENT_LeaseAwaited,
                                     .claimed_ms = claimed_ms};

    /* Nothing may delay a hand-over in the queue. */
    take->wants_full_ttl = take->state == TAKE_ASKING && take->ttl_ms > LEASE_LONG_TTL_MS &&
                           !take->session->extends_later;
    take->held = held_new(take->session, &grant);
    /* A grant from the queue may have waited for us. */
    if (grant.is_provisional || take->session->least_ms > grant.span_ms)
        take->held->least_ms = take->session->least_ms;
    take->shown.lacks_least = false;
    list_append(&take->held->watchers, &take->on_held.link);
    return enter(take, TAKE_SETTLING);
}

static bool watch_place(struct take *take, uint64_t height, uint64_t now_ms)
{
    (void)enter(take, TAKE_QUEUED);
    take->queue =
        queue_wait_new(&take->task, &(struct queue_plan){.name = &take->name, .height = height});
    take->look_ms = now_ms + QUEUED_LOOK_MS;
    take->has_waited = true;
    take->n_pauses = 0;
    show_key_state(take, false);
    return true;
}

static bool evict(struct take *take)
{
    struct lease_name blocker = take->name;

    memcpy(blocker.id, take->receipt.lease.id, sizeof(blocker.id));
    (void)enter(take, TAKE_EVICTING);
    take->request =
        lease_submit_event(&take->task, EVENT_LeaseReleased, &blocker, lease_id_payload(&blocker));
    return true;
}

static bool on_asking(struct take *take, uint64_t now_ms)
{
    struct request *request = take->request;
    const struct apm2_receipt *receipt = &take->receipt;

    if (!request_is_done(request))
        return false;
    note_failure(take, request);
    if (request->receipt.is_signed)
        request_lease_id(request, take->name.id);
    if (request_had(request, OUTCOME_APPLIED) && lease_name_is(&take->name, receipt))
        return settle(take, &receipt->lease, request->began_ms + granted_ttl_ms(take), 0);
    if (take->outcome == OUTCOME_LEASE_CONFLICT && receipt->has_lease &&
        engine_take_disowned(take->task.engine, receipt->lease.id))
        return evict(take);
    if (receipt->has_lease)
        show_blocker(take, receipt->lease.holder, receipt->lease.expires_ms);
    if (request_had(request, OUTCOME_APPLIED))
        return take->type == EVENT_LeaseAwaited
                   ? watch_place(take, receipt->height, now_ms)
                   : lose_grant(take, APM_ERR_FAILED, TAKE_EXPIRED_TEXT, now_ms);
    /* Somebody else has released the session's lease. The next attempt gets another. */
    if (take->outcome == OUTCOME_LEASE_NO_SESSION && take->use.lease != nullptr)
        session_lease_end(take->use.lease);
    /* A validator that lies may keep a refused bundle, and have it ordered later. */
    if (receipt->fate != APM2_FATE_FINAL && receipt->is_signed)
        engine_disown(take->task.engine, take->name.id);
    return go_on(take, now_ms);
}

/* ---- looking at the lease in the way ---- */

enum sight { SIGHT_NONE, SIGHT_TAKEN, SIGHT_FREE };

/* From the validators' memory: it says when another request is worth its record. One node's word
 * could keep the waiter from a free resource. */
static enum sight look(struct take *take, uint64_t interval_ms, uint64_t now_ms)
{
    if (take->look == nullptr && now_ms >= take->look_ms) {
        json_t *args = lease_question_args(&take->name);
        (void)json_object_set_new(args, "stale", json_true());
        take->look = quorum_request(&take->task, "leases", args);
    }
    if (!request_is_done(take->look)) {
        task_at(&take->task, take->look == nullptr ? take->look_ms : CLOCK_NEVER);
        return SIGHT_NONE;
    }
    json_t *body = take->look->answer != nullptr ? answer_read(take->look->answer) : nullptr;
    const json_t *lease = json_array_get(json_object_get(body, "leases"), 0);
    const char *holder = json_string_value(json_object_get(lease, "holder"));
    if (holder != nullptr)
        show_blocker(take, holder,
                     (uint64_t)json_integer_value(json_object_get(lease, "expires_ms")));
    enum sight sight = lease != nullptr ? SIGHT_TAKEN : SIGHT_FREE;
    json_decref(body);
    request_free(&take->look);
    take->look_ms = min_u64(now_ms + interval_ms, take->wait_until_ms);
    task_at(&take->task, take->look_ms);
    return sight;
}

static bool on_polling(struct take *take, uint64_t now_ms)
{
    enum sight sight = look(take, POLL_MS, now_ms);

    if (sight == SIGHT_FREE)
        return join_session(take, now_ms);
    if (sight == SIGHT_TAKEN && now_ms >= take->wait_until_ms)
        return end_wait(take);
    if (sight == SIGHT_NONE || now_ms < take->review_ms)
        return false;
    /* The queue may have room again. */
    take->review_ms = now_ms + REVIEW_MS;
    take->is_reviewing = true;
    return enter(take, TAKE_TERMS);
}

/* ---- QUEUED ---- */

static bool on_granted(struct take *take)
{
    const struct place_report *report = &take->queue->report;
    const struct request *claim = take->queue->claim;
    struct apm2_lease lease = {.token = report->token, .expires_ms = report->expires_ms};

    if (claim != nullptr)
        return settle(take, &claim->receipt.lease, claim->began_ms + granted_ttl_ms(take),
                      claim->began_ms);
    memcpy(lease.id, take->name.id, sizeof(lease.id));
    memcpy(lease.issuer, apm2_key_public(&take->task.engine->key.key), sizeof(lease.issuer));
    memcpy(lease.holder, take->holder, sizeof(lease.holder));
    return settle(take, &lease, report->latest_ms, 0);
}

static bool on_queued(struct take *take, uint64_t now_ms)
{
    enum queue_news news = queue_wait_step(take->queue, now_ms);

    show_key_state(take, take->queue->lacks_key);
    if (news == QUEUE_GRANTED)
        return on_granted(take);
    if (news == QUEUE_REFUSED) {
        note_failure(take, take->queue->claim);
        take_back(take);
        return go_on(take, now_ms);
    }
    if (now_ms >= take->wait_until_ms)
        return end_wait(take);
    if (take->use.lease != nullptr && take->use.lease->is_over) {
        take_note_early_end(take);
        take_back(take);
        return enter(take, TAKE_TERMS);
    }
    if (news == QUEUE_GONE) /* asking again tells a lasting reason, if there is one */
        return lose_grant(take, APM_ERR_LEASE_LOST, "the place in the queue was dropped", now_ms);
    (void)look(take, QUEUED_LOOK_MS, now_ms);
    return wait_until(take, take->wait_until_ms);
}

/* ---- SETTLING ---- */

static enum grant_verdict judge_grant(const struct take *take, uint64_t now_ms)
{
    const struct apm2_held *held = take->held;
    const struct grant_facts facts = {
        .now_ms = now_ms,
        .is_short = held->term.span_ms < held->ttl_ms,
        .wants_full_ttl = take->wants_full_ttl,
        .may_extend =
            !held->is_refused && (held->is_provisional || take->terms.renewal != RENEWAL_DENIED),
        .n_extensions = (uint32_t)held->n_renewals,
    };
    enum grant_verdict verdict = held->is_lost ? GRANT_OVER : lease_term_judge(&held->term, &facts);

    if (verdict != GRANT_READY)
        return verdict;
    if (held_left_ms(held, now_ms) == 0)
        return GRANT_OVER;
    return held->least_ms != 0 ? GRANT_EXTEND : GRANT_READY;
}

static bool give_up_short_grant(struct take *take, uint64_t now_ms)
{
    take->receipt = take->held->receipt;
    take->outcome = lease_outcome_of(&take->receipt);
    take->why = take->receipt.detail;
    if (take->outcome != OUTCOME_APPLIED)
        outcome_explain((uint8_t)take->outcome, nullptr, &take->why);
    if (take->outcome == OUTCOME_LEASE_TTL_TOO_LONG)
        take_name_longest_ttl(take);
    take->shown.lacks_least = true;
    take_back(take);
    return go_on(take, now_ms);
}

/* Nobody may begin to work with a lease that has ended by this host's clock. */
static bool on_settling(struct take *take, uint64_t now_ms)
{
    if (take->held->renewal != nullptr)
        return false;
    if (take->held->least_ms != 0 && take->held->is_refused)
        return give_up_short_grant(take, now_ms);
    switch (judge_grant(take, now_ms)) {
    case GRANT_READY:
        list_remove(&take->on_held.link);
        held_begin_use(take->held);
        break;
    case GRANT_EXTEND:
        held_renew_now(take->held);
        return false;
    case GRANT_OVER:
        take_back(take);
        return lose_grant(take, APM_ERR_FAILED, TAKE_EXPIRED_TEXT, now_ms);
    case GRANT_CLOCK_WRONG:
        take_back(take);
        take->outcome = OUTCOME_APPLIED;
        (void)apm2_fail(&take->why, APM_ERR_FAILED, TAKE_EXPIRED_TEXT);
        break;
    }
    return enter(take, TAKE_DONE);
}

/* ---- the task ---- */

static bool advance(struct take *take, uint64_t now_ms)
{
    switch (take->state) {
    case TAKE_TERMS:
        return on_terms(take, now_ms);
    case TAKE_SESSION:
        return on_session(take, now_ms);
    case TAKE_ASKING:
        return on_asking(take, now_ms);
    case TAKE_QUEUED:
        return on_queued(take, now_ms);
    case TAKE_POLLING:
        return on_polling(take, now_ms);
    case TAKE_PAUSED:
        return now_ms >= take->next_ms ? enter(take, TAKE_TERMS) : wait_until(take, take->next_ms);
    case TAKE_EVICTING:
        return request_is_done(take->request) && enter(take, TAKE_TERMS);
    case TAKE_SETTLING:
        return on_settling(take, now_ms);
    case TAKE_DONE:
        break;
    }
    return false;
}

static void step(struct task *task, uint64_t now_ms)
{
    while (advance(OWNER_OF(task, struct take, task), now_ms))
        continue;
}

struct take *take_start(struct apm2_session *session, const struct take_plan *plan,
                        struct task *owner)
{
    const struct apm2_lease_options *options = &plan->options;
    struct take *take = mem_new(1, sizeof(*take));

    *take = (struct take){
        .task = {.engine = session->engine, .step = step},
        .owner = owner,
        .session = session,
        .ttl_ms = options->ttl_ms,
        .period_max_ms = plan->period_max_ms,
        .wait_until_ms = options->wait_ms > 0 ? after_ms(io_now_ms(), options->wait_ms) : 0,
        .is_standalone = options->is_standalone,
        .has_given_terms = plan->terms != nullptr,
        .on_held = {.task = &take->task},
    };
    if (plan->terms != nullptr)
        take->terms = *plan->terms;
    (void)snprintf(take->name.space, sizeof(take->name.space), "%s", options->space);
    (void)snprintf(take->name.resource, sizeof(take->name.resource), "%s", options->resource);
    (void)snprintf(take->holder, sizeof(take->holder), "%s", options->holder);
    task_soon(&take->task);
    return take;
}

struct apm2_held *take_collect(struct take *take)
{
    struct apm2_held *held = take->held;

    take->held = nullptr;
    return held;
}

void take_free(struct take **take)
{
    struct take *self = *take;
    if (self == nullptr)
        return;

    take_back(self);
    (void)enter(self, TAKE_PAUSED);
    session_lease_leave(&self->use);
    task_cancel(&self->task);
    free(self);
    *take = nullptr;
}

const struct apm2_receipt *take_receipt(struct take *take)
{
    return take->state == TAKE_ASKING ? request_receipt(take->request) : &take->receipt;
}
