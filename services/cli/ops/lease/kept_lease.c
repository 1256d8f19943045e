/* The library's engine does the work. This file turns its state into news, and explains failures.
 */
#include "services/cli/ops/lease/kept_lease.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/outage_note.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/ops/lease/recall.h"

constexpr unsigned RELEASE_MS = 3500;

/* From kept_lease_take to kept_lease_give_back. */
struct attempt {
    struct apm2_session *session; /* nullptr: it could not begin, or has failed */
    struct outage_note outage;
    struct apm2_call *take;
    struct apm2_take_state take_state; /* as it was told last */
    struct apm2_held *held;
    struct apm2_held_state held_state; /* likewise */
    struct hold_times times;
    bool has_complained;
    bool is_over; /* there is no more news */
    bool is_recalled;
};

struct kept_lease {
    const struct hold_task *task;
    uint64_t ttl_ms;
    struct lease_call call;
    struct attempt attempt;
};

enum apm_err kept_lease_open(const struct hold_task *task, struct kept_lease **ret_lease,
                             struct command_error *ret_error)
{
    struct kept_lease *lease = mem_new(1, sizeof(*lease));
    enum apm_err err =
        lease_call_open(task->target, task->resource, false, &lease->call, ret_error);

    if (err != APM_OK) {
        free(lease);
        return err;
    }
    sessions_disconnect(); /* the caller forks */
    lease->task = task;
    lease->call.holder = task->holder;
    lease->ttl_ms = task->ttl_ms;
    *ret_lease = lease;
    return APM_OK;
}

struct hash_text kept_lease_cluster(const struct kept_lease *lease)
{
    struct hash_text id;

    hex_encode(apm2_cluster_chain(lease->call.submitter.chain), APM2_HASH_BYTES, id.text);
    return id;
}

void kept_lease_close(struct kept_lease *lease)
{
    lease_call_close(&lease->call);
    free(lease);
}

static void close_session(struct kept_lease *lease)
{
    struct attempt *attempt = &lease->attempt;

    if (attempt->session == nullptr)
        return;
    apm2_call_close(&attempt->take);
    session_disconnect(lease->call.submitter.session);
    attempt->session = nullptr;
    (void)apm2_lease_release(&attempt->held, nullptr); /* only frees the handle */
}

/* Of the last event, if it has failed. Returns the exit code. */
static int report_last(const struct kept_lease *lease)
{
    struct command_error error = {0};

    return lease_call_explain(&lease->call, &error) == APM_OK
               ? 0
               : lease->task->report(lease->task->context, &error);
}

/* ---- taking ---- */

static enum apm_err begin(struct kept_lease *lease, uint64_t wait_ms, struct command_error *error)
{
    struct submitter *submitter = &lease->call.submitter;
    const struct apm2_lease_options options = {.size = sizeof(options),
                                               .space = lease->call.space,
                                               .resource = lease->call.resource,
                                               .holder = lease->task->holder,
                                               .ttl_ms = lease->ttl_ms,
                                               .wait_ms = wait_ms,
                                               .timeout_ms =
                                                   wait_ms > 0 ? 0 : submitter->timeout_ms,
                                               .is_standalone = true};
    struct attempt *attempt = &lease->attempt;
    struct apm2_error_detail why;

    submitter->outlasts_outage = wait_ms > 0;
    enum apm_err err = submitter_connect(submitter, error);
    if (err == APM_OK) {
        attempt->session = submitter->session->library;
        apm2_session_extend_later(attempt->session);
        apm2_session_hold_at_least(attempt->session, lease->task->at_least_ms);
        apm2_session_tell_outages(attempt->session);
    }
    if (err == APM_OK && !apm2_call_take(attempt->session, &options, &attempt->take, &why))
        err = command_fail_detail(error, &why);
    return err;
}

bool kept_lease_take(struct kept_lease *lease, uint64_t wait_ms, int *ret_exit_code)
{
    struct command_error error = {0};

    lease->attempt = (struct attempt){};
    if (begin(lease, wait_ms, &error) == APM_OK)
        return true;
    close_session(lease);
    *ret_exit_code = lease->task->report(lease->task->context, &error);
    return false;
}

/* The request's receipt names the holder at the beginning of the wait, if any. */
static void name_blocker(const struct kept_lease *lease, struct apm2_receipt *receipt)
{
    const struct apm2_take_state *state = &lease->attempt.take_state;
    struct command_error ignored = {0};
    json_t *now = nullptr;

    if (!receipt->has_lease || strcmp(receipt->lease.holder, state->blocker.holder) != 0)
        receipt->lease = state->blocker;
    receipt->lease.expires_ms = state->blocker.expires_ms;
    receipt->has_lease = state->is_blocked;
    receipt->fate = APM2_FATE_FINAL;
    receipt->code = OUTCOME_LEASE_CONFLICT;
    if (state->is_blocked && state->blocker.expires_ms <= clock_wall_ms() &&
        lease_call_look(&lease->call, &now, &ignored) == APM_OK && now != nullptr) {
        const char *holder = json_string_value(json_object_get(now, "holder"));
        (void)snprintf(receipt->lease.holder, sizeof(receipt->lease.holder), "%s",
                       holder != nullptr ? holder : "");
        receipt->lease.expires_ms =
            (uint64_t)json_integer_value(json_object_get(now, "expires_ms"));
    }
    json_decref(now);
}

static int refuse_at_least(const struct kept_lease *lease, const struct apm2_error_detail *why)
{
    const struct hold_task *task = lease->task;
    struct command_error error = {0};

    (void)command_fail(&error, APM_ERR_REJECTED,
                       "%s: %s is not run, because --at-least needs a lease of %s: %s", why->error,
                       task->program[0], duration_exactly(task->at_least_ms).text, why->text);
    command_hint(&error, "apm2 capability list");
    return task->report(task->context, &error);
}

/* Returns the exit code. */
static int explain_refusal(struct kept_lease *lease, const struct apm2_error_detail *why)
{
    const struct hold_task *task = lease->task;
    const struct error_code code = error_code_of(why->error);
    bool is_conflict = code.outcome == OUTCOME_LEASE_CONFLICT;
    struct command_error error = {0};
    struct apm2_receipt receipt;

    apm2_call_receipt(lease->attempt.take, &receipt);
    close_session(lease);
    if (is_conflict && task->has_conflict_exit_code)
        return task->conflict_exit_code;
    if (lease->attempt.take_state.lacks_least &&
        (code.outcome == OUTCOME_LEASE_TTL_TOO_LONG || code.outcome == OUTCOME_NO_RIGHT))
        return refuse_at_least(lease, why);
    if (is_conflict)
        name_blocker(lease, &receipt);
    if (receipt.is_signed && (receipt.fate != APM2_FATE_FINAL || receipt.code != OUTCOME_APPLIED)) {
        lease_call_take_receipt(&lease->call, EVENT_LeaseIssued, &receipt);
        return report_last(lease);
    }
    if (code.err == APM_ERR_FAILED)
        (void)command_fail(
            &error, APM_ERR_LEASE_LOST,
            "the lease on %s was granted, but was over when the answer came. Give a --ttl of at "
            "least 5s plus four round trips, and check this machine's clock",
            lease->call.resource);
    else
        (void)command_fail_detail(&error, why);
    return task->report(task->context, &error);
}

static struct lease_news news_of_term(struct kept_lease *lease, enum lease_event event)
{
    const struct apm2_held_state *state = &lease->attempt.held_state;
    struct lease_news news = {
        .event = event,
        .times = hold_times_of(state->ends_ms, state->span_ms),
        .grant = {.token = state->lease.token, .expires_ms = state->lease.expires_ms},
    };

    hex_encode(state->lease.id, APM2_HASH_BYTES, news.grant.id);
    memcpy(lease->call.grant, news.grant.id, sizeof(news.grant.id));
    lease->attempt.times = news.times;
    return news;
}

/* The limit is read only after a refusal, so that keys without one pay nothing for it. */
static bool lower_default_ttl(struct kept_lease *lease, const struct apm2_error_detail *why)
{
    if (error_code_of(why->error).outcome != OUTCOME_LEASE_TTL_TOO_LONG || lease->task->has_own_ttl)
        return false;
    const uint64_t longest_ms = lease_call_longest_ttl_ms(&lease->call);
    if (longest_ms < HOLD_TTL_MIN_MS || longest_ms >= lease->ttl_ms)
        return false;
    lease->ttl_ms = longest_ms;
    return true;
}

static bool next_of_take(struct kept_lease *lease, struct lease_news *ret_news)
{
    struct attempt *attempt = &lease->attempt;
    const struct apm2_take_state before = attempt->take_state;
    const struct apm2_take_state *state = &attempt->take_state;
    bool is_done = apm2_call_is_done(attempt->take);
    struct apm2_error_detail why;

    apm2_call_take_state(attempt->take, &attempt->take_state);
    if (is_done && apm2_call_result(attempt->take, &why)) {
        attempt->held = apm2_call_held(attempt->take);
        apm2_call_close(&attempt->take);
        apm2_held_state(attempt->held, &attempt->held_state);
        *ret_news = news_of_term(lease, LEASE_GRANTED);
        return true;
    }
    if (is_done && lower_default_ttl(lease, &why)) {
        close_session(lease);
        *ret_news = (struct lease_news){.event = LEASE_TOO_LONG, .ttl_ms = lease->ttl_ms};
        return true;
    }
    if (is_done) {
        *ret_news =
            (struct lease_news){.event = LEASE_REFUSED, .exit_code = explain_refusal(lease, &why)};
        return true;
    }
    if (state->lacks_key && !before.lacks_key)
        tell_warning("the key was replaced; the wait for %s goes on once the new one is in "
                     "the old one's place",
                     lease->call.resource);
    if (!lease->task->waits || strcmp(state->blocker.holder, before.blocker.holder) == 0)
        return false;
    *ret_news =
        (struct lease_news){.event = LEASE_BUSY, .grant.expires_ms = state->blocker.expires_ms};
    memcpy(ret_news->holder, state->blocker.holder, sizeof(ret_news->holder));
    return true;
}

struct holder_label kept_lease_blocker(const struct kept_lease *lease)
{
    return lease_call_holder(&lease->call, &lease->attempt.take_state.blocker);
}

/* ---- holding ---- */

/* A task that reports the loss at its end must not get a second error for the renewal. */
static void report_renewal(struct kept_lease *lease)
{
    lease_call_take_receipt(&lease->call, EVENT_LeaseRenewed, &lease->attempt.held_state.receipt);
    if (!lease->task->reports_loss)
        (void)report_last(lease);
}

static void complain(struct kept_lease *lease)
{
    struct attempt *attempt = &lease->attempt;
    const char *resource = lease->call.resource;

    if (attempt->held_state.is_refused && !attempt->has_complained) {
        report_renewal(lease);
        tell_warning("the lease on %s is not renewed; if its key was replaced, put the new "
                     "one in the old one's place. Otherwise its capability has expired, or was "
                     "narrowed or revoked; after a revocation the lease may "
                     "have ended already",
                     resource);
    } else if (!attempt->held_state.is_refused && attempt->has_complained) {
        tell_warning("the lease on %s is renewed again", resource);
    }
    attempt->has_complained = attempt->held_state.is_refused;
}

static bool has_ended(const struct apm2_held_state *state)
{
    return state->receipt.fate == APM2_FATE_FINAL && state->receipt.code == OUTCOME_LEASE_LOST;
}

/* A recall releases the lease, and leaves the job the time that it had. */
static enum lease_event judge_loss(struct kept_lease *lease)
{
    struct attempt *attempt = &lease->attempt;
    const struct apm2_receipt *receipt = &attempt->held_state.receipt;
    uint8_t actor[APM2_HASH_BYTES];

    attempt->is_over = true;
    if (!has_ended(&attempt->held_state))
        return LEASE_LOST;
    apm2_session_actor(attempt->session, actor);
    attempt->is_recalled = receipt->has_lease && recall_made(actor, &receipt->lease);
    if (attempt->is_recalled) {
        hex_encode(receipt->lease.id, APM2_HASH_BYTES, lease->call.grant);
        return LEASE_RECALLED;
    }
    report_renewal(lease);
    return LEASE_LOST;
}

static bool next_of_held(struct kept_lease *lease, struct lease_news *ret_news)
{
    struct attempt *attempt = &lease->attempt;
    uint64_t n_told = attempt->held_state.n_renewals;

    apm2_held_state(attempt->held, &attempt->held_state);
    if (attempt->held_state.is_lost || clock_boot_ms() >= attempt->times.kill_ms) {
        *ret_news = (struct lease_news){.event = judge_loss(lease)};
        return true;
    }
    complain(lease);
    if (attempt->held_state.n_renewals == n_told)
        return false;
    *ret_news = news_of_term(lease, LEASE_RENEWED);
    return true;
}

int kept_lease_fd(const struct kept_lease *lease)
{
    return lease->attempt.session != nullptr ? apm2_session_fd(lease->attempt.session) : -1;
}

bool kept_lease_next(struct kept_lease *lease, struct lease_news *ret_news)
{
    struct attempt *attempt = &lease->attempt;

    if (attempt->session == nullptr)
        return false;
    apm2_session_clear_news(attempt->session);
    if (outage_note_is_due(&attempt->outage, attempt->session))
        outage_note_print(&attempt->outage);
    if (attempt->take != nullptr)
        return next_of_take(lease, ret_news);
    return !attempt->is_over && next_of_held(lease, ret_news);
}

/* ---- the end ---- */

/* The lease that keeps the place of the recalled one. */
static struct apm2_call *release_replacement(const struct kept_lease *lease)
{
    struct apm2_call *call = nullptr;
    json_t *event = lease_call_event(&lease->call, EVENT_LeaseReleased,
                                     json_pack("{s:s}", "lease_id", lease->call.grant));
    char *text = json_dumps(event, JSON_COMPACT);

    MUST(text != nullptr);
    (void)apm2_call_apply(lease->attempt.session, text, RELEASE_MS, &call, nullptr);
    free(text);
    json_decref(event);
    return call;
}

/* Closes the call, which may be nullptr. */
static struct apm2_receipt await(struct apm2_call *call)
{
    struct apm2_receipt receipt = {.fate = APM2_FATE_OPEN};

    if (call != nullptr && apm2_call_wait(call, APM2_FOREVER))
        apm2_call_receipt(call, &receipt);
    apm2_call_close(&call);
    return receipt;
}

static void release(struct kept_lease *lease)
{
    struct attempt *attempt = &lease->attempt;
    struct apm2_call *call = nullptr;
    char until[LEASE_TIME_BYTES];

    if (attempt->is_recalled)
        call = release_replacement(lease);
    else
        (void)apm2_call_release(&attempt->held, RELEASE_MS, &call, nullptr);
    if (await(call).fate == APM2_FATE_FINAL)
        return; /* or it had ended */
    uint64_t expires_ms = attempt->held_state.lease.expires_ms;
    lease_time_text(expires_ms, until);
    tell_warning("the lease on %s is perhaps not released: no node has said so; it %s at %s "
                 "at the latest",
                 lease->call.resource,
                 expires_ms > clock_wall_ms() ? "ends by itself" : "was due to end", until);
}

/* Closing the session takes back a request, and releases a lease whose time has run out here: a
 * renewal of it may still be ordered. */
void kept_lease_give_back(struct kept_lease *lease)
{
    struct attempt *attempt = &lease->attempt;

    if (attempt->held != nullptr && (!attempt->is_over || attempt->is_recalled))
        release(lease);
    if (attempt->held != nullptr && has_ended(&attempt->held_state))
        apm2_held_leave(&attempt->held);
    close_session(lease);
}

bool kept_lease_leave(struct kept_lease *lease)
{
    struct attempt *attempt = &lease->attempt;
    /* The renewal that follows a short first term could extend it for longer than is wanted. */
    const bool may_grow = !attempt->is_over && attempt->held_state.span_ms < lease->ttl_ms;

    if (attempt->held == nullptr || attempt->is_recalled || may_grow)
        return false;
    apm2_held_leave(&attempt->held);
    close_session(lease);
    return true;
}
