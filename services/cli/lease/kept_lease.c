#include "services/cli/lease/kept_lease.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/cli/lease/lease_text.h"
#include "services/cli/lease/recall.h"

/* For one attempt to renew or release; then another follows. */
#define ATTEMPT_MAX_MS 2000u
#define RELEASE_ATTEMPTS 2u
/* Between looks at a resource that is taken, and between requests for it if nobody can be asked, or
 * an earlier request may have been granted. */
#define LOOK_MS 250u
#define REQUEST_MS 5000u
/* After a request in vain, doubled each time. */
#define PAUSE_MIN_MS 250u
#define PAUSE_MAX_MS 4000u

/* The state of one take. Its thread owns it. */
struct keeper {
    const struct hold_task *task;
    int socket;
    struct lease_call *call;
    uint64_t wait_ms;
    char undecided[GRANT_ID_BYTES]; /* asked for earlier, without hearing an outcome */
    uint64_t undecided_asked_ms;    /* its time counts from then */
    struct hold_times times;
    uint64_t expires_ms;
    uint64_t asked_ms;
    uint64_t pause_ms;
    bool is_over;     /* the caller wants the lease no longer */
    bool is_recalled; /* and another lease keeps its place: to be released in the end */
    bool is_lost;
    bool has_complained; /* said why a renewal was refused */
};

struct kept_lease {
    struct lease_call call;
    struct keeper keeper;
    pthread_t thread;
    int socket; /* to the thread, which ends when this is shut down; -1: there is none */
    char id[GRANT_ID_BYTES];
};

/* ---- the caller ---- */

static void tell(const struct keeper *keeper, enum lease_event event)
{
    const struct apm2_lease *lease = lease_call_batch(keeper->call)->lease;
    struct lease_news news = {.event = event, .times = keeper->times};

    if (lease != NULL) {
        news.grant.token = lease->token;
        news.grant.expires_ms = lease->expires_ms;
        (void)snprintf(news.holder, sizeof(news.holder), "%s", lease->holder);
    }
    memcpy(news.grant.id, keeper->call->grant, sizeof(news.grant.id));
    (void)send(keeper->socket, &news, sizeof(news), MSG_NOSIGNAL);
}

static void listen_until(struct keeper *keeper, uint64_t until_ms)
{
    uint64_t left_ms = UINT64_MAX;

    while (!keeper->is_over && left_ms > 500) {
        uint64_t now_ms = clock_boot_ms();
        struct pollfd item = {.fd = keeper->socket, .events = POLLIN};
        left_ms = until_ms > now_ms ? until_ms - now_ms : 0;
        /* Not for long: this wait does not notice that the machine was suspended. */
        keeper->is_over = poll(&item, 1, (int)(left_ms < 500 ? left_ms : 500)) > 0;
    }
}

/* ---- the lease ---- */

/* An attempt that takes no longer than there is time. */
static enum apm_err submit(struct keeper *keeper, enum event_type type, json_t *payload,
                           struct command_error *error)
{
    struct submitter_plan *plan = &keeper->call->session.plan;

    keeper->asked_ms = clock_boot_ms();
    enum apm_err err = lease_call_submit(keeper->call, type, payload, error);
    const struct batch *batch = lease_call_batch(keeper->call);
    /* To ask for the height takes longer than there may be time, so the last one is kept, unless it
     * was too old. */
    if (err == APM_OK && batch->state == BATCH_FINAL)
        plan->height = batch->height;
    else if (err == APM_OK && batch->state != BATCH_UNDECIDED)
        plan->height = 0;
    /* There is time for one or two silent nodes in an attempt: the next one begins elsewhere. */
    if (!plan->is_only_node && (err != APM_OK || batch->state != BATCH_FINAL))
        plan->first_node = (plan->first_node + 1) % plan->cluster->n;
    return err;
}

static void take_times(struct keeper *keeper, const struct apm2_lease *lease)
{
    const struct lease_answer answer = {
        .ttl_ms = keeper->task->ttl_ms,
        .asked_ms = keeper->asked_ms,
        .answered_ms = clock_boot_ms(),
        .wall_ms = clock_wall_ms(),
        .expires_ms = lease->expires_ms,
    };

    keeper->times = hold_times_of(&answer);
    keeper->expires_ms = lease->expires_ms;
}

/* Granted now, or to an earlier request whose outcome did not arrive. */
static bool has_lease(struct keeper *keeper)
{
    const struct apm2_lease *lease = lease_call_batch(keeper->call)->lease;
    char id[GRANT_ID_BYTES];

    if (lease == NULL)
        return false;
    hex_encode(lease->id, sizeof(lease->id), id);
    if (strcmp(id, keeper->call->grant) == 0)
        return true;
    if (strcmp(id, keeper->undecided) != 0)
        return false;
    keeper->asked_ms = keeper->undecided_asked_ms;
    memcpy(keeper->call->grant, id, sizeof(id));
    return true;
}

/* Requests stand in the ledger, looks do not: so there is none while somebody else has the
 * resource. Many who wait for it would all request it at once, so who did it in vain looks away for
 * a while.
 */
static void wait_for_resource(struct keeper *keeper, uint64_t until_ms)
{
    uint64_t began_ms = clock_boot_ms();
    uint64_t look_ms = began_ms + keeper->pause_ms / 2 + apm2_nonce() % keeper->pause_ms;

    keeper->pause_ms = 2 * keeper->pause_ms < PAUSE_MAX_MS ? 2 * keeper->pause_ms : PAUSE_MAX_MS;
    while (!keeper->is_over && clock_boot_ms() < until_ms) {
        listen_until(keeper, look_ms < until_ms ? look_ms : until_ms);
        uint64_t free_ms = lease_call_free_ms(keeper->call);
        bool is_unclear = free_ms == UINT64_MAX || keeper->undecided[0] != 0;
        if (free_ms <= clock_wall_ms() || (is_unclear && clock_boot_ms() >= began_ms + REQUEST_MS))
            return;
        look_ms = clock_boot_ms() + LOOK_MS;
    }
}

/* Worth another request when the holder waits: taken, or no answer. */
static bool may_come(const struct keeper *keeper, enum apm_err err)
{
    const struct batch *batch = lease_call_batch(keeper->call);

    if (err != APM_OK)
        return err == APM_ERR_UNREACHABLE || err == APM_ERR_TIMED_OUT;
    return batch->state == BATCH_UNDECIDED || batch->state == BATCH_EXPIRED ||
           (batch->state == BATCH_FINAL && batch->codes[0] == OUTCOME_LEASE_CONFLICT);
}

static bool is_conflict(const struct keeper *keeper, enum apm_err err)
{
    const struct batch *batch = lease_call_batch(keeper->call);

    return err == APM_OK && batch->state == BATCH_FINAL &&
           batch->codes[0] == OUTCOME_LEASE_CONFLICT;
}

static void refuse(const struct keeper *keeper, enum apm_err err, const struct command_error *error)
{
    const struct hold_task *task = keeper->task;
    struct lease_news news = {.event = LEASE_REFUSED, .exit_code = task->conflict_exit_code};

    if (!is_conflict(keeper, err) || !task->has_conflict_exit_code)
        news.exit_code =
            err != APM_OK ? say_error(task->invocation, error) : lease_call_report(keeper->call);
    (void)send(keeper->socket, &news, sizeof(news), MSG_NOSIGNAL);
}

static bool acquire(struct keeper *keeper)
{
    const struct hold_task *task = keeper->task;
    struct command_error error = {0};
    uint64_t until_ms = clock_boot_ms() + keeper->wait_ms;

    for (;;) {
        enum apm_err err = submit(
            keeper, EVENT_LeaseIssued,
            json_pack("{s:s, s:I}", "holder", task->holder, "ttl_ms", (json_int_t)task->ttl_ms),
            &error);
        if (err == APM_OK && has_lease(keeper)) {
            take_times(keeper, lease_call_batch(keeper->call)->lease);
            return true;
        }
        if (err == APM_OK && lease_call_batch(keeper->call)->state == BATCH_UNDECIDED) {
            memcpy(keeper->undecided, keeper->call->grant, sizeof(keeper->undecided));
            keeper->undecided_asked_ms = keeper->asked_ms;
        }
        if (clock_boot_ms() >= until_ms || !may_come(keeper, err)) {
            refuse(keeper, err, &error);
            return false;
        }
        if (is_conflict(keeper, err) && lease_call_batch(keeper->call)->lease != NULL)
            tell(keeper, LEASE_BUSY);
        wait_for_resource(keeper, until_ms);
        if (keeper->is_over)
            return false;
    }
}

/* Refused, and not because the lease is over: the key may have been replaced. The new one is used
 * if it is where the old one was. */
static void on_refused(struct keeper *keeper, enum apm_err err, const struct command_error *error)
{
    const struct invocation *invocation = keeper->task->invocation;

    if (lease_call_reopen(keeper->call) || keeper->has_complained)
        return;
    (void)(err == APM_OK ? lease_call_report(keeper->call) : say_error(invocation, error));
    (void)fprintf(stderr,
                  "apm2: the lease on %s is not renewed; if its key was replaced, put the new one "
                  "in the old one's place\n",
                  keeper->call->resource);
    keeper->has_complained = true;
}

static void on_renewed(struct keeper *keeper)
{
    take_times(keeper, lease_call_batch(keeper->call)->lease);
    tell(keeper, LEASE_RENEWED);
    if (keeper->has_complained)
        (void)fprintf(stderr, "apm2: the lease on %s is renewed again\n", keeper->call->resource);
    keeper->has_complained = false;
}

/* True: somebody released the lease, and left the command the time that it had. */
static bool take_recall(struct keeper *keeper)
{
    const struct apm2_lease *lease = lease_call_batch(keeper->call)->lease;

    if (lease == NULL || !recall_made(keeper->call, lease))
        return false;
    hex_encode(lease->id, sizeof(lease->id), keeper->call->grant);
    keeper->is_recalled = true;
    tell(keeper, LEASE_RECALLED);
    return true;
}

static void renew(struct keeper *keeper)
{
    struct command_error error = {0};
    uint64_t now_ms = clock_boot_ms();
    uint64_t left_ms = keeper->times.kill_ms > now_ms ? keeper->times.kill_ms - now_ms : 0;

    keeper->call->session.plan.timeout_ms = left_ms < ATTEMPT_MAX_MS ? left_ms : ATTEMPT_MAX_MS;
    enum apm_err err =
        submit(keeper, EVENT_LeaseRenewed,
               json_pack("{s:I}", "ttl_ms", (json_int_t)keeper->task->ttl_ms), &error);
    const struct batch *batch = lease_call_batch(keeper->call);
    if (err == APM_OK && lease_call_is_applied(keeper->call) && has_lease(keeper)) {
        on_renewed(keeper);
        return;
    }
    bool has_ended =
        err == APM_OK && batch->state == BATCH_FINAL && batch->codes[0] == OUTCOME_LEASE_LOST;
    if (has_ended && take_recall(keeper))
        return;
    keeper->is_lost = has_ended;
    if (keeper->is_lost)
        (void)lease_call_report(keeper->call);
    else if (err == APM_ERR_DENIED ||
             (err == APM_OK && (batch->state == BATCH_FINAL || batch->state == BATCH_REFUSED)))
        on_refused(keeper, err, &error);
    keeper->times.renew_ms = clock_boot_ms() + keeper->task->ttl_ms / 30 + 20;
}

static void keep(struct keeper *keeper)
{
    while (!keeper->is_over && !keeper->is_lost) {
        const struct hold_times *times = &keeper->times;
        bool is_due = !keeper->is_recalled && times->renew_ms < times->kill_ms;
        listen_until(keeper, is_due ? times->renew_ms : times->kill_ms);
        if (keeper->is_over)
            return;
        if (clock_boot_ms() >= times->kill_ms)
            keeper->is_lost = true;
        else if (is_due && clock_boot_ms() >= times->renew_ms)
            renew(keeper);
    }
    if (keeper->is_lost)
        tell(keeper, LEASE_LOST);
}

static void release(struct keeper *keeper)
{
    struct command_error ignored = {0};
    char until[LEASE_TIME_BYTES];

    keeper->call->session.plan.timeout_ms = ATTEMPT_MAX_MS;
    for (uint32_t i = 0; i < RELEASE_ATTEMPTS; i++)
        if (submit(keeper, EVENT_LeaseReleased, json_object(), &ignored) == APM_OK &&
            lease_call_batch(keeper->call)->state == BATCH_FINAL)
            return; /* or it had ended */
    lease_time_text(keeper->expires_ms, until);
    (void)fprintf(stderr,
                  "apm2: the lease on %s is perhaps not released: no node has said so; it ends by "
                  "itself at %s\n",
                  keeper->call->resource, until);
}

static void *run(void *argument)
{
    struct keeper *keeper = argument;

    if (!acquire(keeper))
        return NULL;
    tell(keeper, LEASE_GRANTED);
    keep(keeper);
    if (!keeper->is_lost)
        release(keeper);
    return NULL;
}

enum apm_err kept_lease_open(const struct hold_task *task, struct kept_lease **ret_lease,
                             struct command_error *ret_error)
{
    struct kept_lease *lease = mem_new(1, sizeof(*lease));
    enum apm_err err = lease_call_open(task->invocation, &lease->call, ret_error);

    if (err != APM_OK) {
        free(lease);
        return err;
    }
    lease->keeper.task = task;
    lease->socket = -1;
    *ret_lease = lease;
    return APM_OK;
}

void kept_lease_close(struct kept_lease *lease)
{
    lease_call_close(&lease->call);
    free(lease);
}

void kept_lease_take(struct kept_lease *lease, uint64_t wait_ms)
{
    int ends[2];

    MUST(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0);
    lease->socket = ends[0];
    lease->keeper = (struct keeper){.task = lease->keeper.task,
                                    .socket = ends[1],
                                    .call = &lease->call,
                                    .wait_ms = wait_ms,
                                    .pause_ms = PAUSE_MIN_MS};
    MUST(thread_start(&lease->thread, run, &lease->keeper));
}

int kept_lease_fd(const struct kept_lease *lease)
{
    return lease->socket;
}

bool kept_lease_next(struct kept_lease *lease, struct lease_news *ret_news)
{
    if (recv(lease->socket, ret_news, sizeof(*ret_news), MSG_DONTWAIT) != sizeof(*ret_news))
        return false;
    if (ret_news->event == LEASE_GRANTED)
        memcpy(lease->id, ret_news->grant.id, sizeof(lease->id));
    return true;
}

void kept_lease_give_back(struct kept_lease *lease)
{
    (void)shutdown(lease->socket, SHUT_RDWR);
    (void)pthread_join(lease->thread, NULL);
    (void)close(lease->socket);
    (void)close(lease->keeper.socket);
    lease->socket = -1;
}

bool kept_lease_leave(struct kept_lease *lease, uint64_t left_ms)
{
    struct command_error ignored = {0};
    struct lease_call *call = mem_new(1, sizeof(*call));
    bool is_extended = lease_call_open(lease->keeper.task->invocation, call, &ignored) == APM_OK;

    if (is_extended) {
        memcpy(call->grant, lease->id, sizeof(call->grant));
        call->session.plan.timeout_ms = ATTEMPT_MAX_MS;
        json_t *payload = json_pack("{s:I}", "ttl_ms", (json_int_t)left_ms);
        is_extended = lease_call_submit(call, EVENT_LeaseRenewed, payload, &ignored) == APM_OK &&
                      lease_call_is_applied(call);
        lease_call_close(call);
    }
    free(call);
    return is_extended;
}
