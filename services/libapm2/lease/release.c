#include "services/libapm2/lease/release.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/engine/session.h"
#include "services/libapm2/lease/session_lease.h"

/* Doubled after each failure: a refusal may stand in the ledger. */
constexpr unsigned PAUSE_MIN_MS = 500;
constexpr unsigned PAUSE_MAX_MS = 60000;
/* For an attempt whose lease has ended with its session's. */
constexpr unsigned PATIENCE_MS = 30000;

struct release {
    struct task task;
    struct list_link link;
    struct apm2_session *session;
    struct lease_name name;
    enum event_type type;
    uint64_t session_lease_number; /* 0: it is standalone */
    uint64_t until_ms;
    struct release_report *report;

    /* Until the first failure, the session waits for it, and its session lease stays. */
    bool is_awaited;
    struct session_lease_use use;

    struct request *undecided;
    struct request *attempt;
    bool is_attempt_early; /* it may be ordered before the undecided request */
    uint64_t attempt_ms;   /* when the last one began, or the next one is due */
    uint32_t n_failures;
};

static void explain_attempt(struct release *release, struct apm2_error_detail *ret_detail)
{
    char text[EVENT_RESOURCE_MAX + 64];

    if (!request_is_done(release->attempt) || !request_had(release->attempt, OUTCOME_LEASE_LOST)) {
        request_explain(release->attempt, ret_detail);
        return;
    }
    (void)snprintf(text, sizeof(text), "the lease on %s had ended before its release",
                   release->name.resource);
    (void)apm2_fail(ret_detail, APM_ERR_LEASE_LOST, text);
}

void release_report_close(struct release_report *report)
{
    struct release *release = report->release;
    if (release == nullptr)
        return;

    if (release->attempt != nullptr) {
        report->receipt = *request_receipt(release->attempt);
        explain_attempt(release, &report->why);
    } else {
        (void)apm2_fail(&report->why, APM_ERR_TIMED_OUT, "no node has answered in time");
    }
    release->report = nullptr;
    report->release = nullptr;
    task_soon(report->task);
}

static void stop_being_awaited(struct release *release)
{
    if (release->report != nullptr)
        release_report_close(release->report);
    session_lease_leave(&release->use);
    if (release->is_awaited && --release->session->n_releasing == 0)
        MUST(pthread_cond_broadcast(&release->session->released) == 0);
    release->is_awaited = false;
}

static void end(struct release *release)
{
    stop_being_awaited(release);
    request_free(&release->undecided);
    request_free(&release->attempt);
    task_cancel(&release->task);
    list_remove(&release->link);
    session_unref(release->session);
    free(release);
}

/* True: the lease is over. */
static bool judge_attempt(struct release *release, uint64_t now_ms)
{
    const struct request *attempt = release->attempt;
    bool is_absent = request_had(attempt, OUTCOME_LEASE_LOST);

    if (is_absent && release->type == EVENT_LeaseAbandoned &&
        lease_name_is(&release->name, &attempt->receipt)) {
        release->type = EVENT_LeaseReleased; /* it has been granted and claimed meanwhile */
    } else if (request_had(attempt, OUTCOME_APPLIED) || (is_absent && !release->is_attempt_early)) {
        return true;
    } else if (!is_absent) {
        stop_being_awaited(release);
        release->attempt_ms =
            now_ms + retry_pause_ms(PAUSE_MIN_MS, release->n_failures++, PAUSE_MAX_MS);
    }
    request_free(&release->attempt);
    return false;
}

static bool is_pointless(const struct release *release, uint64_t now_ms)
{
    bool has_failed = release->attempt == nullptr && release->n_failures > 0;

    if (release->session_lease_number == 0)
        return has_failed && release->undecided == nullptr && now_ms >= release->until_ms;
    return (has_failed || now_ms >= release->attempt_ms + PATIENCE_MS) &&
           !session_lease_exists(release->session, release->session_lease_number);
}

static bool is_over(struct release *release, uint64_t now_ms)
{
    if (request_is_done(release->undecided)) {
        if (!request_had(release->undecided, OUTCOME_APPLIED))
            return true;
        request_free(&release->undecided);
    }
    if (request_is_done(release->attempt) && judge_attempt(release, now_ms))
        return true;
    return is_pointless(release, now_ms);
}

/* The first attempt goes right behind an undecided request, because the process may end before
 * either is ordered. If it comes first, a second one follows the request's outcome. */
static void step(struct task *task, uint64_t now_ms)
{
    struct release *release = OWNER_OF(task, struct release, task);

    if (is_over(release, now_ms)) {
        end(release);
        return;
    }
    task_at(task, now_ms + PATIENCE_MS);
    if (release->attempt != nullptr || (release->undecided != nullptr && release->is_attempt_early))
        return;
    if (now_ms < release->attempt_ms) {
        task_at(task, release->attempt_ms);
        return;
    }
    release->attempt_ms = now_ms;
    release->is_attempt_early = release->undecided != nullptr;
    release->attempt =
        lease_submit_event(task, release->type, &release->name, lease_id_payload(&release->name));
}

static void drop_all(void *state)
{
    const struct list *releases = state;

    for (struct list_link *link = releases->first, *next; link != nullptr; link = next) {
        next = link->next;
        end(OWNER_OF(link, struct release, link));
    }
}

static const struct engine_part releases_part = {sizeof(struct list), drop_all};

void release_start(struct apm2_session *session, const struct release_plan *plan)
{
    struct release *release = mem_new(1, sizeof(*release));

    *release = (struct release){
        .task = {.engine = session->engine, .step = step},
        .session = session_ref(session),
        .name = *plan->name,
        .type = plan->type,
        .until_ms = plan->until_ms,
        .report = plan->report,
        .is_awaited = true,
        .undecided = plan->request,
        .attempt_ms = io_now_ms(),
    };
    if (plan->session_lease != nullptr) {
        release->session_lease_number = plan->session_lease->number;
        session_lease_share(plan->session_lease, &release->task, &release->use);
    }
    if (plan->request != nullptr) {
        plan->request->owner = &release->task;
        plan->request->flags |= REQUEST_GIVEN_UP;
    }
    if (plan->report != nullptr)
        plan->report->release = release;
    session->n_releasing++;
    list_append(engine_part(session->engine, &releases_part), &release->link);
    engine_disown(session->engine, plan->name->id);
    task_soon(&release->task);
}

void release_place(struct apm2_session *session, struct release_plan plan,
                   const struct request *claim)
{
    plan.type = EVENT_LeaseAbandoned;
    release_start(session, &plan);
    plan.type = EVENT_LeaseReleased;
    if (request_was_sent(claim))
        release_start(session, &plan);
}
