#include "services/cli/ops/approval/approval_wait.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/event.h"
#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/ops/cluster/outage_note.h"
#include "services/cli/ops/lease/lease_text.h"

constexpr unsigned TICK_MS = 500;
/* A call that takes longer is reported as an outage. */
constexpr unsigned SILENCE_MS = 5000;
#define SILENCE_TEXT "the cluster does not answer; still trying"
/* After an interruption: for the call under way, and again for the withdrawal. */
constexpr unsigned PARTING_MS = 4000;

struct waiter {
    const struct target *target;
    const struct approval_wish *wish;
    struct apm2_session *session;
    sigset_t mask_before;
    int signals;
    int heard;         /* a signal; 0: none */
    uint64_t until_ms; /* of --timeout, or of the parting */
    bool is_parting;   /* a signal has come, or the time is over */

    json_t *approval; /* as it was read last */
    bool has_used;
    char said[256]; /* the last line of progress */
    struct outage_note outage;
};

/* ---- progress ---- */

static void say(struct waiter *waiter, const char *line)
{
    if (strcmp(line, waiter->said) == 0)
        return;
    (void)snprintf(waiter->said, sizeof(waiter->said), "%s", line);
    if (tell_is_watched())
        tell_progress("apm2: %s", line);
    else /* a log gets each vote */
        tell_note("%s", line);
}

static void end_line(struct waiter *waiter)
{
    if (waiter->said[0] != 0)
        tell_progress_end();
    waiter->said[0] = 0;
}

/* A log gets a line for each change, and a terminal a countdown. */
static void say_standing(struct waiter *waiter)
{
    char line[256], when[LEASE_TIME_BYTES];

    lease_time_text(json_u64(waiter->approval, "lapses_ms"), when);
    (void)snprintf(line, sizeof(line), "%s%s%s", approval_standing(waiter->approval).text,
                   tell_is_watched() ? "; expires " : "", tell_is_watched() ? when : "");
    say(waiter, line);
}

/* A requester's own vote never counts. */
static bool lacks_approvers(const json_t *approval)
{
    const json_t *approvers = json_object_get(approval, "approvers");
    uint64_t n_others = 0;

    for (size_t i = 0; i < json_array_size(approvers); i++)
        n_others += !json_flag(json_array_get(approvers, i), "revoked") &&
                    !json_equal(json_object_get(json_array_get(approvers, i), "key"),
                                json_object_get(approval, "requester"));
    return n_others < json_u64(approval, "need");
}

static void say_asked(struct waiter *waiter)
{
    end_line(waiter);
    waiter->wish->on_asked(waiter->wish->context, waiter->approval);
    if (lacks_approvers(waiter->approval))
        tell_note("warning: too few approvers can vote: revoked ones cannot, and your own vote "
                  "does not count");
}

/* ---- waiting for calls and signals ---- */

static void hold_signals(struct waiter *waiter)
{
    static const int ending[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    sigset_t held;

    (void)sigemptyset(&held);
    (void)sigprocmask(SIG_BLOCK, nullptr, &waiter->mask_before);
    for (size_t i = 0; i < N_ELEMENTS(ending); i++) {
        struct sigaction action;
        if (sigaction(ending[i], nullptr, &action) == 0 && action.sa_handler != SIG_IGN &&
            sigismember(&waiter->mask_before, ending[i]) == 0)
            (void)sigaddset(&held, ending[i]);
    }
    waiter->signals = signalfd(-1, &held, SFD_NONBLOCK | SFD_CLOEXEC);
    if (waiter->signals >= 0)
        (void)sigprocmask(SIG_BLOCK, &held, nullptr);
}

/* A second signal ends the parting at once. */
static void look_for_end(struct waiter *waiter)
{
    struct signalfd_siginfo info;
    bool has_signal = read(waiter->signals, &info, sizeof(info)) == (ssize_t)sizeof(info);

    if (has_signal)
        waiter->heard = (int)info.ssi_signo;
    if (waiter->is_parting && has_signal) {
        waiter->until_ms = 0;
    } else if (!waiter->is_parting && (has_signal || clock_boot_ms() >= waiter->until_ms)) {
        waiter->is_parting = true;
        waiter->until_ms = clock_boot_ms() + PARTING_MS + apm2_session_delay_ms(waiter->session);
    }
}

static void pause_briefly(struct waiter *waiter)
{
    struct pollfd fds[] = {{.fd = apm2_session_fd(waiter->session), .events = POLLIN},
                           {.fd = waiter->signals, .events = POLLIN}};

    (void)poll(fds, N_ELEMENTS(fds), TICK_MS);
    look_for_end(waiter);
    if (outage_note_is_due(&waiter->outage, waiter->session)) {
        end_line(waiter);
        outage_note_print(&waiter->outage);
    }
}

static bool is_over(const struct waiter *waiter)
{
    return waiter->is_parting && clock_boot_ms() >= waiter->until_ms;
}

/* Closes the call. UNDECIDED if it is not done. */
static enum apm_err finish(struct waiter *waiter, const struct apm2_approval_task *task,
                           struct apm2_call **call, struct command_error *error)
{
    json_t *approval = nullptr;
    const enum apm_err err =
        apm2_call_is_done(*call)
            ? approval_result(task, *call, &approval, error)
            : command_fail(error, APM_ERR_UNDECIDED, "the cluster does not answer");

    apm2_call_close(call);
    if (err == APM_OK) {
        json_decref(waiter->approval);
        waiter->approval = approval;
    }
    return err;
}

/* UNDECIDED if the parting is over first. A read is not waited for once the parting has begun. */
static enum apm_err call_once(struct waiter *waiter, const struct apm2_approval_task *task,
                              struct command_error *error)
{
    const uint64_t began_ms = clock_boot_ms();
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    *error = (struct command_error){0};
    if (!apm2_call_approval(waiter->session, task, &call, &why))
        return command_fail_detail(error, &why);
    while (!apm2_call_is_done(call) && !is_over(waiter) &&
           !(waiter->is_parting && task->verb == APM2_APPROVAL_GET)) {
        pause_briefly(waiter);
        if (clock_boot_ms() > began_ms + SILENCE_MS + apm2_session_delay_ms(waiter->session))
            say(waiter, SILENCE_TEXT);
    }
    return finish(waiter, task, &call, error);
}

/* After these errors nothing has taken effect, so the call is made again. */
static bool may_pass(enum apm_err err)
{
    return err == APM_ERR_UNREACHABLE || err == APM_ERR_TIMED_OUT || err == APM_ERR_NOT_CURRENT ||
           err == APM_ERR_BUSY;
}

static enum apm_err call(struct waiter *waiter, struct apm2_approval_task task,
                         struct command_error *error)
{
    char id[EVENT_RESOURCE_MAX + 1];
    struct hash_text digest;
    enum apm_err err;

    (void)snprintf(id, sizeof(id), "%s", json_text(waiter->approval, "id"));
    (void)snprintf(digest.text, sizeof(digest.text), "%s", json_text(waiter->approval, "digest"));
    task.space = waiter->target->space;
    task.timeout_ms = APM2_FOREVER;
    if (task.verb != APM2_APPROVAL_REQUEST) {
        task.id = id;
        task.digest = digest.text;
    }
    while (may_pass(err = call_once(waiter, &task, error)) && !waiter->is_parting) {
        say(waiter, SILENCE_TEXT);
        pause_briefly(waiter);
    }
    return err;
}

/* ---- the decision ---- */

static bool is_at(const struct waiter *waiter, const char *stage)
{
    return strcmp(json_text(waiter->approval, "stage"), stage) == 0;
}

static enum apm_err fail_ended(const struct waiter *waiter, struct command_error *error)
{
    const char *id = json_text(waiter->approval, "id"), *end = json_text(waiter->approval, "end");
    const char *action = waiter->wish->action;

    if (strcmp(end, "denied") == 0)
        (void)command_fail(error, APM_ERR_APPROVAL_DENIED, "the request was denied: %s is not run",
                           action);
    else if (strcmp(end, "expired") == 0)
        (void)command_fail(error, APM_ERR_APPROVAL_EXPIRED,
                           "the request has expired: %s is not run", action);
    else
        (void)command_fail(error, APM_ERR_APPROVAL_SPENT,
                           "the request is %s already: %s is not run",
                           json_text(waiter->approval, "state"), action);
    command_hint(error, "apm2 approval show %s", id);
    return error->err;
}

static void show_progress(struct waiter *waiter, const struct apm2_call *call)
{
    const struct apm2_approval_progress progress = apm2_call_approval_progress(call);
    json_t *pending = json_loads(progress.json, JSON_ALLOW_NUL, nullptr);

    if (pending != nullptr) {
        json_decref(waiter->approval);
        waiter->approval = pending;
    }
    free(progress.json);
    if (progress.is_silent)
        say(waiter, SILENCE_TEXT);
    else
        say_standing(waiter);
}

/* Ends when the request is no longer pending, or when the parting begins. A type may delete a
 * request that is denied or has expired. */
static enum apm_err await_decision(struct waiter *waiter, struct command_error *error)
{
    char id[EVENT_RESOURCE_MAX + 1];
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_GET,
                                            .space = waiter->target->space,
                                            .id = id,
                                            .timeout_ms = APM2_FOREVER};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    (void)snprintf(id, sizeof(id), "%s", json_text(waiter->approval, "id"));
    if (!apm2_call_approval_wait(waiter->session, &task, &call, &why))
        return command_fail_detail(error, &why);
    while (!apm2_call_is_done(call) && !waiter->is_parting) {
        show_progress(waiter, call);
        pause_briefly(waiter);
    }
    const enum apm_err err = finish(waiter, &task, &call, error);
    if (err == APM_ERR_NOT_FOUND || err == APM_ERR_REJECTED)
        return command_fail(error, APM_ERR_APPROVAL_SPENT, "the request is gone: %s is not run",
                            waiter->wish->action);
    return err;
}

/* Also succeeds, without a use, if the request has lost a yes since it was read. */
static enum apm_err use(struct waiter *waiter, struct command_error *error)
{
    const uint64_t revision = json_u64(waiter->approval, "revision");
    struct command_error later = {0};
    enum apm_err err = call(waiter, (struct apm2_approval_task){.verb = APM2_APPROVAL_USE}, error);

    waiter->has_used = err == APM_OK;
    if ((err != APM_ERR_REJECTED && err != APM_ERR_NOT_FOUND) ||
        call(waiter, (struct apm2_approval_task){.verb = APM2_APPROVAL_GET}, &later) != APM_OK)
        return err;
    return is_at(waiter, "approved") && json_u64(waiter->approval, "revision") == revision ? err
                                                                                           : APM_OK;
}

static enum apm_err decide(struct waiter *waiter, struct command_error *error)
{
    enum apm_err err = APM_OK;

    while (err == APM_OK && !waiter->is_parting && !waiter->has_used) {
        if (is_at(waiter, "pending"))
            err = await_decision(waiter, error);
        else
            err = is_at(waiter, "approved") ? use(waiter, error) : fail_ended(waiter, error);
    }
    return err;
}

/* ---- giving up ---- */

/* A service manager restarts a job by a signal. Only Ctrl-C says that the request is not wanted. */
static bool may_be_repeated(const struct waiter *waiter)
{
    return waiter->target->request_id != nullptr && waiter->heard != 0 && waiter->heard != SIGINT;
}

static enum apm_err part(struct waiter *waiter, struct command_error *error)
{
    const char *action = waiter->wish->action;
    const char *fate = "a request that still takes effect expires by itself";
    struct command_error ignored = {0};

    if (waiter->until_ms != 0)
        waiter->until_ms = clock_boot_ms() + PARTING_MS + apm2_session_delay_ms(waiter->session);
    if (waiter->approval != nullptr && is_at(waiter, "ended"))
        fate = "the request has ended";
    else if (may_be_repeated(waiter))
        fate = "the same command goes on with this request";
    else if (waiter->approval != nullptr)
        fate = call(waiter, (struct apm2_approval_task){.verb = APM2_APPROVAL_WITHDRAW},
                    &ignored) == APM_OK
                   ? "the request is withdrawn"
                   : "the request could not be withdrawn, and expires by itself";
    if (waiter->heard != 0)
        return command_fail(error, APM_ERR_FAILED, "interrupted: %s is not run; %s", action, fate);
    return command_fail(
        error, waiter->approval != nullptr ? APM_ERR_APPROVAL_EXPIRED : APM_ERR_UNREACHABLE,
        "no %s within --timeout: %s is not run; %s",
        waiter->approval != nullptr ? "decision" : "answer from the cluster", action, fate);
}

/* ---- the course of things ---- */

/* A requester outlasts nodes that are down or loading. */
static enum apm_err open_session(struct waiter *waiter, struct command_error *error)
{
    struct submitter submitter;
    enum apm_err err =
        submitter_prepare(waiter->target, (struct session_terms){}, &submitter, error);
    if (err != APM_OK)
        return err;
    submitter.outlasts_outage = true;
    err = submitter_connect(&submitter, error);
    if (err != APM_OK)
        return err;
    waiter->session = submitter.session->library;
    hold_signals(waiter);
    return APM_OK;
}

static enum apm_err ask_and_decide(struct waiter *waiter, struct command_error *error)
{
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_REQUEST,
                                            .policy = waiter->wish->policy,
                                            .payload = waiter->wish->payload,
                                            .ttl_ms = waiter->wish->ttl_ms,
                                            .needs_use = true,
                                            .request_id = waiter->target->request_id};
    const uint64_t timeout_ms = target_timeout(waiter->target, CLOCK_NEVER);

    enum apm_err err = open_session(waiter, error);
    if (err != APM_OK)
        return err;
    waiter->until_ms = timeout_ms == CLOCK_NEVER ? CLOCK_NEVER : clock_boot_ms() + timeout_ms;
    err = call(waiter, task, error);
    if (err == APM_OK) {
        say_asked(waiter);
        err = decide(waiter, error);
    }
    /* An approval that was used as the time ran out still counts. */
    if (err == APM_OK && waiter->has_used && waiter->heard == 0)
        return APM_OK;
    return waiter->is_parting ? part(waiter, error) : err;
}

enum apm_err approval_wait(const struct target *target, const struct approval_wish *wish,
                           struct approval_end *ret_end, struct command_error *ret_error)
{
    struct waiter waiter = {.target = target, .wish = wish, .signals = -1};
    const enum apm_err err = ask_and_decide(&waiter, ret_error);

    end_line(&waiter);
    sessions_disconnect(); /* the action may take long */
    if (waiter.signals >= 0) {
        (void)close(waiter.signals);
        (void)sigprocmask(SIG_SETMASK, &waiter.mask_before, nullptr);
    }
    *ret_end = (struct approval_end){err == APM_OK ? waiter.approval : nullptr, waiter.heard};
    if (err != APM_OK)
        json_decref(waiter.approval);
    return err;
}
