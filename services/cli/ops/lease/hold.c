#include "services/cli/ops/lease/hold.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "services/cli/ops/lease/keeper.h"

/* For the keeper's attempts to release the lease. It goes on alone after that. */
constexpr unsigned RELEASE_MS = 4500;
/* How often in a ttl the wrapper shows that it runs. */
constexpr unsigned SIGNS_PER_TTL = 10;

struct wrapper {
    struct job_watch watch;
    int fatal_signal; /* it arrived when there was no command to pass it to */
    bool has_said_cause, has_said_loss, has_said_survivor;
};

/* ---- signals ---- */

static bool is_stop(int number)
{
    return number == SIGTSTP || number == SIGTTIN || number == SIGTTOU;
}

static bool is_fatal(int number)
{
    return !is_stop(number) && number != SIGCONT && number != SIGWINCH && number != SIGURG;
}

static sigset_t set_of(int number)
{
    sigset_t set;

    (void)sigemptyset(&set);
    (void)sigaddset(&set, number);
    return set;
}

/* Lets a pending signal have its default effect. */
static void admit(int number)
{
    const sigset_t set = set_of(number);

    (void)signal(number, SIG_DFL);
    (void)sigprocmask(SIG_UNBLOCK, &set, nullptr);
    (void)sigprocmask(SIG_BLOCK, &set, nullptr);
}

/* Returns in process 1, which its own signals do not kill. */
static int die_of(int number)
{
    (void)prctl(PR_SET_DUMPABLE, 0); /* a core dump would replace the command's */
    (void)raise(number);
    admit(number);
    return 128 + number;
}

/* Without a command to pass them to, signals act as on any process. */
static void obey_signals(struct wrapper *wrapper)
{
    const struct job_watch *watch = &wrapper->watch;

    for (int number = 1; number < NSIG; number++) {
        if (sigismember(&watch->heard, number) != 1 || !inherited_heeds(&watch->inherited, number))
            continue;
        if (is_fatal(number))
            wrapper->fatal_signal = number;
        if (is_stop(number) && raise(number) == 0)
            admit(number);
    }
}

/* The signal is raised before the look at the command, because a later SIGCONT then cancels it. */
static void follow_stop(struct hold_board *board)
{
    int number = atomic_exchange(&board->stop_signal, 0);

    if (number == 0)
        return;
    const sigset_t set = set_of(number);
    (void)raise(number);
    if (process_tree_is_stopped(board->leader))
        admit(number);
    else
        (void)sigtimedwait(&set, nullptr, &(struct timespec){0});
}

/* ---- messages ---- */

static bool is_first(bool *has_said)
{
    bool is_new = !*has_said;

    *has_said = true;
    return is_new;
}

static const char *const causes[] = {
    [CAUSE_UNRENEWED] = "cannot be renewed",
    [CAUSE_RECALLED] = "was released by another command",
    [CAUSE_STOPPED] = "is lost, because lease hold was stopped for longer than --ttl",
};

static void report(struct wrapper *wrapper)
{
    const struct hold_board *board = wrapper->watch.board;
    const struct hold_task *task = wrapper->watch.task;
    const char *resource = task->resource, *command = task->program[0];

    if (board->cause != CAUSE_NONE && is_first(&wrapper->has_said_cause))
        tell_note("the lease on %s %s: ending %s", resource, causes[board->cause], command);
    if (board->is_lost && is_first(&wrapper->has_said_loss)) {
        int status = board->status;
        bool has_exited = status != STATUS_NONE && WIFEXITED(status);
        tell_note("the lease on %s is lost: %s %s", resource, command,
                  has_exited ? "has ended" : "was killed");
    }
    if (board->survivor != 0 && is_first(&wrapper->has_said_survivor))
        tell_warning("process %ld of %s belongs to another user and cannot be killed; %s",
                     (long)board->survivor, command,
                     board->is_lost ? "it runs without the lease"
                                    : "the lease is not released until it has ended");
}

/* A person has been told as it happened. */
static int say_lost(const struct hold_task *task, const struct hold_board *board)
{
    struct command_error error = {0};

    (void)command_fail(&error, APM_ERR_LEASE_LOST, "the lease on %s %s", task->resource,
                       board->cause != CAUSE_NONE ? causes[board->cause] : "is lost");
    return task->reports_loss ? task->report(task->context, &error) : apm_err_exit(error.err);
}

static int say_not_started(const struct hold_task *task, int why)
{
    struct command_error error;

    (void)command_fail(&error, APM_ERR_FAILED, "cannot start %s: %s", task->program[0],
                       why != 0 ? strerrordesc_np(why) : "a process of lease hold was killed");
    if (why != 0)
        command_hint(&error, "check the limits on processes and open files: ulimit -a");
    return task->report(task->context, &error);
}

/* ---- the course of things ---- */

static void before_job(struct wrapper *wrapper)
{
    struct job_watch *watch = &wrapper->watch;
    struct hold_board *board = watch->board;

    obey_signals(wrapper);
    if (wrapper->fatal_signal != 0 || job_watch_is_gone(watch, ROLE_KEEPER))
        hold_board_call_off(board);
    (void)hold_board_move(board, PHASE_WITHDRAWN, PHASE_WAITING);
    board->started_ms = board->seen_ms = clock_boot_ms();
    if (board->started_ms < board->term_ms)
        (void)hold_board_move(board, PHASE_OFFERED, PHASE_RUNNING);
}

static void wake_keeper(const struct job_watch *watch)
{
    pid_t keeper = watch->board->pids[ROLE_KEEPER];

    if (keeper != 0)
        (void)kill(keeper, SIGCONT);
}

static void during_job(struct wrapper *wrapper)
{
    struct hold_board *board = wrapper->watch.board;

    board->seen_ms = clock_boot_ms();
    follow_stop(board);
    report(wrapper);
    if (board->is_lost)
        wake_keeper(&wrapper->watch); /* it may have processes to reap */
    /* The user need not wait for a survivor, because the keeper does. */
    if (board->survivor != 0 && board->status != STATUS_NONE)
        obey_signals(wrapper);
}

static void await_release(struct wrapper *wrapper)
{
    struct job_watch *watch = &wrapper->watch;
    uint64_t until_ms = clock_boot_ms() + RELEASE_MS;

    wake_keeper(watch);
    while (!(job_watch_is_gone(watch, ROLE_KEEPER) && job_watch_is_gone(watch, ROLE_GUARD)) &&
           !watch->board->is_settled && clock_boot_ms() < until_ms) {
        job_watch_turn(watch, -1, until_ms);
        /* A script ends at Ctrl-C only if its current command dies of it. */
        if (sigismember(&watch->heard, SIGINT) == 1 && inherited_heeds(&watch->inherited, SIGINT))
            wrapper->fatal_signal = SIGINT;
    }
}

static int conclude(const struct wrapper *wrapper)
{
    const struct hold_board *board = wrapper->watch.board;
    int status = board->status;

    if (wrapper->fatal_signal != 0)
        return die_of(wrapper->fatal_signal);
    if (board->is_lost || board->cause != CAUSE_NONE)
        return say_lost(wrapper->watch.task, board);
    if (board->refusal != STATUS_NONE)
        return board->refusal;
    if (board->leader == 0)
        return say_not_started(wrapper->watch.task, board->start_errno);
    if (status == STATUS_NONE) /* the guard was killed as it reaped the command */
        return die_of(SIGKILL);
    return WIFEXITED(status) ? WEXITSTATUS(status) : die_of(WTERMSIG(status));
}

/* False, with errno: the system has no room. */
static bool start_keeper(struct job_watch *watch, struct kept_lease *lease)
{
    sigset_t all;
    int lifeline[2];

    (void)sigfillset(&all);
    watch->signals = signalfd(-1, &all, SFD_NONBLOCK | SFD_CLOEXEC);
    watch->board = hold_board_new();
    if (watch->signals < 0 || watch->board == nullptr || pipe2(lifeline, O_CLOEXEC) != 0 ||
        !job_watch_begin(watch, ROLE_WRAPPER))
        return false;
    watch->board->ttl_ms = watch->task->ttl_ms;
    (void)fflush(nullptr);
    pid_t pid = fork();
    if (pid == 0) {
        (void)close(lifeline[1]);
        watch->lifeline = lifeline[0];
        keeper_run(watch, lease);
    }
    if (pid < 0)
        return false;
    (void)close(lifeline[0]);
    watch->board->pids[ROLE_KEEPER] = pid;
    return true;
}

int hold(const struct hold_task *task)
{
    struct wrapper wrapper = {.watch = {.task = task, .lifeline = -1}};
    struct job_watch *watch = &wrapper.watch;
    struct command_error error = {0};
    struct kept_lease *lease = nullptr;

    /* First, because it may ask for a passphrase on the terminal. */
    if (kept_lease_open(task, &lease, &error) != APM_OK)
        return task->report(task->context, &error);
    inherited_set_aside(&watch->inherited);
    bool is_started = start_keeper(watch, lease);
    int why = errno;
    kept_lease_close(lease);
    if (!is_started)
        return say_not_started(task, why);
    inherited_drop_descriptors();

    while (watch->board->phase != PHASE_OVER && wrapper.fatal_signal == 0) {
        bool is_running = watch->board->phase == PHASE_RUNNING;
        job_watch_turn(watch, -1,
                       is_running ? clock_boot_ms() + watch->board->ttl_ms / SIGNS_PER_TTL
                                  : CLOCK_NEVER);
        if (is_running)
            during_job(&wrapper);
        else
            before_job(&wrapper);
    }
    report(&wrapper);
    if (watch->board->phase == PHASE_OVER)
        await_release(&wrapper);
    pid_list_release(&watch->strangers);
    return conclude(&wrapper);
}
