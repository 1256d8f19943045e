#include "services/cli/ops/lease/guard.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/child_program.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

#define GUARD_NAME "lease-guard"
/* Watchers that hear the same signal within this time have heard the same kill. */
constexpr unsigned SAME_KILL_MS = 1000;
/* For the other watchers to say that they have heard a signal, too. */
constexpr unsigned HEARING_MS = 50;

struct guard {
    struct job_watch *watch;
    char **argv;
    bool has_stopped_wrapper;
    bool has_assumed[NSIG]; /* that this signal went to every process */
};

/* ---- the start ---- */

static void set_number(const char *name, uint64_t value)
{
    char text[24];

    (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)value);
    (void)setenv(name, text, 1);
}

/* Copies what the job needs of the command line, and then overwrites that with the guard's name. */
static char **take_command(const struct hold_task *task)
{
    const char *space = task->target->space;
    size_t n = 0;

    (void)setenv("APM2_LEASE_NAMESPACE", space != nullptr ? space : NAMESPACE_KERNEL, 1);
    (void)setenv("APM2_LEASE_RESOURCE", task->resource, 1);
    (void)setenv("APM2_LEASE_HOLDER", task->holder, 1);
    while (task->program[n] != nullptr)
        n++;
    char **argv = mem_new(n + 1, sizeof(*argv));
    for (size_t i = 0; i < n; i++)
        argv[i] = mem_strdup(task->program[i]);

    char *line = program_invocation_name, *last = task->program[n - 1];
    size_t size = (size_t)(last + strlen(last) - line);
    memset(line, 0, size);
    (void)snprintf(line, size, GUARD_NAME);
    (void)prctl(PR_SET_NAME, GUARD_NAME);
    return argv;
}

[[noreturn]] static void run_command(const struct guard *guard)
{
    struct hold_board *board = guard->watch->board;
    struct error_detail why;

    board->leader = getpid();
    /* If all watchers are killed at once, nobody else would end it. */
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != board->pids[ROLE_GUARD])
        (void)raise(SIGKILL);
    inherited_restore(&guard->watch->inherited);
    const int code = child_program_exec(guard->argv, &why);
    board->has_exec_failed = true;
    _exit(guard->watch->task->report_not_run(code, why.text));
}

/* The kernel forgets PR_SET_PDEATHSIG when the command changes its user. A pipe's signal stays:
 * when the guard dies, the end that closes first makes the other one send it. */
static void tie_to_guard(pid_t command)
{
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0)
        return;
    for (size_t i = 0; i < N_ELEMENTS(ends); i++) {
        (void)fcntl(ends[i], F_SETOWN, command);
        (void)fcntl(ends[i], F_SETSIG, SIGKILL);
        (void)fcntl(ends[i], F_SETFL, O_ASYNC);
    }
}

static void start(const struct guard *guard)
{
    struct hold_board *board = guard->watch->board;

    if (board->is_lost || board->is_termed || clock_boot_ms() >= board->term_ms) {
        hold_board_blame(board, CAUSE_UNRENEWED);
        (void)hold_board_move(board, PHASE_RUNNING, PHASE_OVER);
        return;
    }
    (void)setenv("APM2_LEASE_ID", board->grant.id, 1);
    set_number("APM2_LEASE_TOKEN", board->grant.token);
    set_number("APM2_LEASE_EXPIRES_MS", board->grant.expires_ms);
    /* The job was not there to receive what the guard has heard so far. */
    for (int number = 1; number < NSIG; number++)
        board->heard_ms[ROLE_GUARD][number] = 0;
    pid_t pid = fork();
    if (pid == 0)
        run_command(guard);
    if (pid < 0) {
        board->start_errno = errno;
        (void)hold_board_move(board, PHASE_RUNNING, PHASE_OVER);
        return;
    }
    board->leader = pid;
    inherited_drop_descriptors();
    inherited_drop_stderr();
    tie_to_guard(pid);
}

/* ---- signals ---- */

static bool is_for_whole_group(const struct guard *guard, int number)
{
    bool ends = number == SIGTERM || number == SIGINT || number == SIGHUP || number == SIGQUIT;

    return number == SIGCONT || (ends && inherited_heeds(&guard->watch->inherited, number));
}

static void pass_on(const struct guard *guard, int number, bool has_reached_group)
{
    const struct job_watch *watch = guard->watch;
    bool has_leader = watch->board->status == STATUS_NONE;
    pid_t leader = watch->board->leader, group = has_leader ? getpgid(leader) : getpgrp();

    if (!has_reached_group && !is_for_whole_group(guard, number)) {
        if (has_leader)
            (void)kill(leader, number);
        return;
    }
    if (!has_reached_group)
        job_watch_signal(watch, getpgrp(), number);
    /* A command such as timeout(1) moves to a group of its own. */
    if (group != getpgrp())
        job_watch_signal(watch, group, number);
}

static bool has_heard(struct hold_board *board, enum watcher_role role, int number, uint64_t at_ms)
{
    uint64_t heard_ms = board->heard_ms[role][number];

    return heard_ms != 0 && heard_ms + SAME_KILL_MS > at_ms;
}

/* The job is to get each signal once, but a signal does not say where else it was sent. The guard
 * is in the job's group and has a name of its own, and the keeper has neither. So a signal that of
 * these two only the guard heard went to the group. One that both heard went to every process, as
 * systemd sends it, or to those of this executable. It counts as the former, until it is sent
 * again. Returns when to look again. */
static uint64_t relay_signals(struct guard *guard)
{
    struct hold_board *board = guard->watch->board;
    uint64_t next_ms = CLOCK_NEVER;

    for (int number = 1; number < NSIG; number++) {
        uint64_t at_ms = board->heard_ms[ROLE_WRAPPER][number];
        if (at_ms == 0)
            continue;
        sigset_t pending;
        (void)sigpending(&pending);
        bool is_unread = sigismember(&pending, number) == 1;
        bool has_guard = has_heard(board, ROLE_GUARD, number, at_ms);
        bool has_both = has_guard && has_heard(board, ROLE_KEEPER, number, at_ms);
        if (is_unread || (!has_both && clock_boot_ms() < at_ms + HEARING_MS)) {
            next_ms = at_ms + HEARING_MS < next_ms ? at_ms + HEARING_MS : next_ms;
            continue;
        }
        for (uint32_t role = 0; role < ROLE_END; role++)
            board->heard_ms[role][number] = 0;
        if (has_both && !guard->has_assumed[number])
            guard->has_assumed[number] = true;
        else
            pass_on(guard, number, has_guard && !has_both);
    }
    return next_ms;
}

static bool has_terminal(void)
{
    int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd >= 0)
        (void)close(fd);
    return fd >= 0;
}

/* A shell sees only the wrapper, so the wrapper stops and continues when the command does. */
static void relay_stop(struct guard *guard)
{
    const struct job_watch *watch = guard->watch;
    struct hold_board *board = watch->board;
    int change = watch->leader_change;
    bool has_changed = change != STATUS_NONE;

    if (watch->is_wrapper_dead || board->is_lost || clock_boot_ms() >= board->end_ms)
        return; /* the watchers themselves stop a job that they kill */
    if (has_changed && WIFSTOPPED(change)) {
        int number = WSTOPSIG(change);
        if (number == SIGSTOP && !has_terminal())
            return;
        guard->has_stopped_wrapper = true;
        board->stop_signal = number == SIGSTOP ? SIGTSTP : number;
        hold_board_ring(board);
    } else if (guard->has_stopped_wrapper && (has_changed || board->status != STATUS_NONE)) {
        guard->has_stopped_wrapper = false;
        (void)kill(board->pids[ROLE_WRAPPER], SIGCONT);
    }
}

void guard_run(struct job_watch *watch)
{
    struct hold_board *board = watch->board;
    struct guard guard = {.watch = watch, .argv = take_command(watch->task)};
    uint64_t next_ms = CLOCK_NEVER;

    if (!job_watch_begin(watch, ROLE_GUARD)) {
        board->start_errno = errno;
        _exit(1);
    }
    while (board->phase != PHASE_OVER) {
        job_watch_turn(watch, -1, next_ms);
        if (board->phase == PHASE_RUNNING && board->leader == 0)
            start(&guard);
        relay_stop(&guard);
        if (board->phase == PHASE_RUNNING && board->leader != 0)
            next_ms = relay_signals(&guard);
    }
    _exit(0);
}
