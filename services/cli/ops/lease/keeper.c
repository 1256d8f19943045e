#include "services/cli/ops/lease/keeper.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/one_line.h"
#include "services/cli/ops/lease/guard.h"
#include "services/cli/ops/lease/lease_text.h"

/* A wrapper that has not accepted the lease by then is stopped, and others may be waiting. */
constexpr unsigned OFFER_MS = 5000;
/* One grant may arrive late. When this many do in a row, the clock is wrong. */
constexpr unsigned LATE_GRANTS_MAX = 3;

struct keeper {
    struct job_watch *watch;
    struct kept_lease *lease;
    uint64_t wait_until_ms;
    uint64_t offer_until_ms;
    uint32_t n_late;
    bool is_taking;   /* the lease is asked for, or held */
    bool is_renewing; /* it is held, and neither recalled nor lost */
    char shown_holder[EVENT_HOLDER_MAX + 1];
};

/* ---- before the job ---- */

static void show_wait(struct keeper *keeper, const struct lease_news *news)
{
    const struct hold_task *task = keeper->watch->task;
    char until[LEASE_TIME_BYTES];

    if (strcmp(news->holder, keeper->shown_holder) == 0 || !task->tells_waiting)
        return;
    memcpy(keeper->shown_holder, news->holder, sizeof(news->holder));
    struct holder_label holder = kept_lease_blocker(keeper->lease);
    one_line_mask(holder.text, false);
    lease_time_text(news->grant.expires_ms, until);
    tell_warning("waiting for %s, which is leased to %s until %s", task->resource, holder.text,
                 until);
}

static void refuse(struct keeper *keeper, int exit_code)
{
    keeper->watch->board->refusal = exit_code;
    hold_board_call_off(keeper->watch->board);
}

static void take(struct keeper *keeper)
{
    uint64_t now_ms = clock_boot_ms();
    uint64_t wait_ms = keeper->wait_until_ms > now_ms ? keeper->wait_until_ms - now_ms : 0;
    int exit_code = 0;

    keeper->is_taking = kept_lease_take(keeper->lease, wait_ms, &exit_code);
    if (!keeper->is_taking)
        refuse(keeper, exit_code);
}

static void give_back(struct keeper *keeper)
{
    if (keeper->is_taking)
        kept_lease_give_back(keeper->lease);
    keeper->is_taking = false;
    keeper->is_renewing = false;
}

static void offer(struct keeper *keeper, const struct lease_news *news)
{
    struct hold_board *board = keeper->watch->board;
    uint64_t now_ms = clock_boot_ms();

    keeper->is_renewing = true;
    if (now_ms < news->times.term_ms) {
        keeper->n_late = 0;
        keeper->offer_until_ms = now_ms + OFFER_MS;
        board->grant = news->grant;
        (void)hold_board_move(board, PHASE_WAITING, PHASE_OFFERED);
        return;
    }
    give_back(keeper);
    if (++keeper->n_late < LATE_GRANTS_MAX)
        return;
    const struct hold_task *task = keeper->watch->task;
    struct command_error error = {0};
    (void)command_fail(
        &error, APM_ERR_LEASE_LOST,
        "the lease on %s was granted, but was nearly over when the answer came. Give a --ttl "
        "of at least 5s plus four round trips, and check this machine's clock",
        task->resource);
    refuse(keeper, task->report(task->context, &error));
}

/* False: the wrapper has accepted the lease. */
static bool withdraw(struct keeper *keeper)
{
    if (!hold_board_move(keeper->watch->board, PHASE_OFFERED, PHASE_WITHDRAWN))
        return false;
    give_back(keeper);
    return true;
}

/* ---- the lease's news ---- */

static void on_end(struct keeper *keeper, enum lease_event event)
{
    struct hold_board *board = keeper->watch->board;

    keeper->is_renewing = false;
    if (withdraw(keeper) || board->phase != PHASE_RUNNING)
        return;
    if (event == LEASE_RECALLED)
        hold_board_blame(board, CAUSE_RECALLED);
    else
        hold_board_lose(board);
}

static void on_news(struct keeper *keeper, const struct lease_news *news)
{
    struct hold_board *board = keeper->watch->board;

    switch (news->event) {
    case LEASE_BUSY:
        show_wait(keeper, news);
        return;
    case LEASE_REFUSED:
        refuse(keeper, news->exit_code);
        return;
    case LEASE_TOO_LONG:
        board->ttl_ms = news->ttl_ms;
        keeper->is_taking = false;
        return;
    case LEASE_GRANTED:
    case LEASE_RENEWED:
        board->kill_ms = news->times.kill_ms;
        board->term_ms = news->times.term_ms;
        hold_board_ring(board);
        if (news->event == LEASE_GRANTED)
            offer(keeper, news);
        return;
    case LEASE_RECALLED:
    case LEASE_LOST:
        on_end(keeper, news->event);
        return;
    }
}

static void turn(struct keeper *keeper, uint64_t until_ms)
{
    struct lease_news news;

    job_watch_turn(keeper->watch, kept_lease_fd(keeper->lease), until_ms);
    while (keeper->is_taking && kept_lease_next(keeper->lease, &news))
        on_news(keeper, &news);
}

static void keep(struct keeper *keeper)
{
    struct hold_board *board = keeper->watch->board;

    while (board->phase != PHASE_OVER) {
        if (board->phase == PHASE_WAITING && !keeper->is_taking) {
            take(keeper);
            continue;
        }
        turn(keeper, board->phase == PHASE_OFFERED ? keeper->offer_until_ms : CLOCK_NEVER);
        if (clock_boot_ms() >= keeper->offer_until_ms)
            (void)withdraw(keeper);
        if (job_watch_is_gone(keeper->watch, ROLE_GUARD))
            hold_board_call_off(board);
    }
}

/* ---- after the job ---- */

static void await_guard(struct keeper *keeper)
{
    while (!job_watch_is_gone(keeper->watch, ROLE_GUARD))
        turn(keeper, CLOCK_NEVER);
}

/* --at-least. The lease has had that length since before the job, and is left to expire. No renewal
 * can shorten one whose ttl reaches further, so the keeper stays behind to release it. */
static void keep_at_least(struct keeper *keeper)
{
    struct hold_board *board = keeper->watch->board;
    uint64_t until_ms = board->started_ms + keeper->watch->task->at_least_ms;
    uint64_t now_ms = clock_boot_ms();

    if (board->leader == 0 || board->has_exec_failed || now_ms >= until_ms)
        return;
    if (until_ms > board->kill_ms && kept_lease_leave(keeper->lease)) {
        keeper->is_taking = false;
        return;
    }
    if (!keeper->is_renewing)
        return;
    inherited_drop_stderr();
    board->is_settled = true;
    hold_board_ring(board);
    while (keeper->is_renewing && clock_boot_ms() < until_ms)
        turn(keeper, until_ms);
}

void keeper_run(struct job_watch *watch, struct kept_lease *lease)
{
    const struct hold_task *task = watch->task;
    struct keeper keeper = {
        .watch = watch,
        .lease = lease,
        .wait_until_ms = task->waits ? clock_boot_ms() + task->wait_max_ms : 0,
    };

    /* A stopped keeper would outlive the wrapper for ever. */
    (void)prctl(PR_SET_PDEATHSIG, SIGCONT);
    pid_t guard = job_watch_begin(watch, ROLE_KEEPER) ? fork() : -1;
    if (guard == 0) {
        (void)setenv("APM2_LEASE_CLUSTER", kept_lease_cluster(lease).text, 1);
        kept_lease_close(lease);
        guard_run(watch);
    }
    if (guard < 0) {
        watch->board->start_errno = errno;
        _exit(1);
    }
    watch->board->pids[ROLE_GUARD] = guard;
    /* Another session, not only another group: a parent in the same session would change whether
     * the caller's group counts as orphaned, and so how the job stops and is hung up. */
    (void)setsid();
    inherited_drop_descriptors();
    keep(&keeper);
    if (task->at_least_ms > 0) {
        await_guard(&keeper);
        keep_at_least(&keeper);
    }
    give_back(&keeper);
    await_guard(&keeper);
    _exit(0);
}
