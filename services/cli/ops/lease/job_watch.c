#include "services/cli/ops/lease/job_watch.h"

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"

/* Between rounds of KILL: a process may have been forked during the last one. */
constexpr unsigned KILL_AGAIN_MS = 20;
constexpr unsigned SURVIVOR_AGAIN_MS = 500;
/* The longest time for which the guard can be stopped. */
constexpr unsigned TICK_MS = 1000;

/* ---- the job's processes ---- */

bool job_watch_is_gone(const struct job_watch *watch, enum watcher_role role)
{
    pid_t pid = watch->board->pids[role];

    return pid == 0 || (kill(pid, 0) != 0 && errno == ESRCH);
}

static bool is_watcher(const struct job_watch *watch, pid_t pid)
{
    return pid == watch->board->pids[ROLE_KEEPER] || pid == watch->board->pids[ROLE_GUARD];
}

/* While another watcher lives below the wrapper, the job's orphans go to that one, and the
 * wrapper's other children are descendants of strangers. */
static void list_roots(const struct job_watch *watch, struct pid_list *roots)
{
    process_tree_add_children(getpid(), roots);
    for (size_t i = 0; i < watch->strangers.n; i++)
        pid_list_remove(roots, watch->strangers.pids[i]);
    for (size_t i = 0; watch->role == ROLE_WRAPPER && i < roots->n; i++)
        if (is_watcher(watch, roots->pids[i])) {
            roots->pids[0] = roots->pids[i];
            roots->n = 1;
        }
}

/* Parents come before their children. A process that is frozen first can neither fork nor reap, so
 * the ids of its children stay theirs. */
static struct pid_list list_job(const struct job_watch *watch, bool freezes)
{
    struct pid_list tree = {0}, job = {0};
    size_t n_frozen = 0;

    list_roots(watch, &tree);
    for (size_t i = 0; i < tree.n; i++) {
        for (; freezes && n_frozen < tree.n; n_frozen++)
            if (!is_watcher(watch, tree.pids[n_frozen]))
                (void)kill(tree.pids[n_frozen], SIGSTOP);
        if (!is_watcher(watch, tree.pids[i]))
            pid_list_add(&job, tree.pids[i]);
        process_tree_add_children(tree.pids[i], &tree);
    }
    pid_list_release(&tree);
    /* Without /proc, the guard still knows its own child. */
    pid_t leader = watch->board->leader;
    if (job.n == 0 && watch->role == ROLE_GUARD && leader != 0 &&
        watch->board->status == STATUS_NONE)
        pid_list_add(&job, leader);
    return job;
}

void job_watch_signal(const struct job_watch *watch, pid_t group, int number)
{
    struct pid_list job = list_job(watch, false);

    for (size_t i = 0; i < job.n; i++)
        if (group == 0 || getpgid(job.pids[i]) == group)
            (void)kill(job.pids[i], number);
    pid_list_release(&job);
}

/* Children go first: a parent's death can orphan their process group, which the kernel would then
 * continue. */
static void kill_job(const struct job_watch *watch)
{
    struct pid_list job = list_job(watch, true);

    for (size_t i = job.n; i > 0; i--) {
        pid_t none = 0;
        if (kill(job.pids[i - 1], SIGKILL) != 0 && errno == EPERM &&
            atomic_compare_exchange_strong(&watch->board->survivor, &none, job.pids[i - 1]))
            hold_board_ring(watch->board);
    }
    pid_list_release(&job);
}

/* ---- children ---- */

static void on_child(struct job_watch *watch, pid_t pid, int status)
{
    struct hold_board *board = watch->board;
    bool has_ended = WIFEXITED(status) || WIFSIGNALED(status);

    if (has_ended)
        pid_list_remove(&watch->strangers, pid);
    /* A process of the job may get this id next. */
    for (uint32_t role = 0; has_ended && role < ROLE_END; role++)
        if (pid == board->pids[role])
            board->pids[role] = 0;
    if (pid != board->leader || board->status != STATUS_NONE)
        return;
    if (has_ended)
        board->status = status;
    else
        watch->leader_change = status;
    hold_board_ring(board);
}

/* False: this process has no children. */
static bool reap(struct job_watch *watch)
{
    int status = 0;
    pid_t pid;

    while ((pid = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED | __WALL)) > 0)
        on_child(watch, pid, status);
    return pid == 0;
}

static bool is_job_gone(const struct job_watch *watch, bool has_children)
{
    struct pid_list roots = {0};

    if (!has_children)
        return watch->role != ROLE_GUARD || watch->board->leader != 0;
    if (watch->strangers.n == 0)
        return false;
    list_roots(watch, &roots);
    bool is_gone = roots.n == 0;
    pid_list_release(&roots);
    return is_gone;
}

/* ---- the verdict ---- */

static struct job_verdict judge(const struct job_watch *watch)
{
    struct hold_board *board = watch->board;
    struct job_facts facts = {.now_ms = clock_boot_ms(), .ttl_ms = board->ttl_ms};

    /* After the clock: a watcher that is stopped in between must not use old deadlines. */
    facts.term_ms = board->term_ms;
    facts.kill_ms = board->kill_ms;
    facts.seen_ms = board->seen_ms;
    facts.end_ms = board->end_ms;
    facts.cause = board->cause;
    facts.is_lost = board->is_lost;
    facts.is_abandoned = board->status != STATUS_NONE || watch->is_wrapper_dead ||
                         job_watch_is_gone(watch, ROLE_GUARD);
    return hold_times_judge(&facts);
}

static void enforce(struct job_watch *watch, bool is_gone)
{
    struct hold_board *board = watch->board;
    struct job_verdict verdict = judge(watch);

    if (board->phase != PHASE_RUNNING)
        return;
    if (verdict.is_lost)
        hold_board_lose(board);
    if (is_gone) {
        (void)hold_board_move(board, PHASE_RUNNING, PHASE_OVER);
        return;
    }
    hold_board_blame(board, verdict.cause);
    hold_board_end_by(board, verdict.end_ms);
    watch->next_ms = verdict.next_ms;
    if (verdict.kills) {
        kill_job(watch);
        watch->next_ms =
            clock_boot_ms() + (board->survivor != 0 ? SURVIVOR_AGAIN_MS : KILL_AGAIN_MS);
    } else if (verdict.terms && !atomic_exchange(&board->is_termed, true)) {
        job_watch_signal(watch, 0, SIGTERM);
        /* A job that was stopped together with its wrapper stays stopped. */
        if (!process_tree_is_stopped(board->pids[ROLE_WRAPPER]))
            job_watch_signal(watch, 0, SIGCONT);
    }
}

/* ---- waiting ---- */

bool job_watch_begin(struct job_watch *watch, enum watcher_role role)
{
    /* A timer that sends SIGCONT also wakes a stopped process. */
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL,
                             .sigev_signo = role == ROLE_GUARD ? SIGCONT : SIGCHLD};

    watch->role = role;
    watch->next_ms = 0;
    watch->board->pids[role] = getpid();
    watch->strangers.n = 0;
    if (role == ROLE_WRAPPER)
        process_tree_add_children(getpid(), &watch->strangers);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    /* This clock goes on while the machine is suspended; that of poll does not. */
    return timer_create(CLOCK_BOOTTIME, &event, &watch->timer) == 0;
}

static void set_timer(const struct job_watch *watch, uint64_t until_ms)
{
    uint64_t at_ms = clock_boot_ms() + TICK_MS;

    at_ms = until_ms < at_ms ? until_ms : at_ms;
    at_ms = watch->next_ms < at_ms ? watch->next_ms : at_ms;
    /* The extra nanosecond keeps time 0 from disarming the timer. */
    const struct itimerspec when = {
        .it_value = {(time_t)(at_ms / 1000), (long)(at_ms % 1000) * 1000000 + 1},
        .it_interval = {TICK_MS / 1000, 0}};
    (void)timer_settime(watch->timer, TIMER_ABSTIME, &when, nullptr);
}

static void read_signals(struct job_watch *watch)
{
    struct hold_board *board = watch->board;
    struct signalfd_siginfo info;

    (void)sigemptyset(&watch->heard);
    while (read(watch->signals, &info, sizeof(info)) == sizeof(info)) {
        pid_t sender = (pid_t)info.ssi_pid;
        bool is_ours = info.ssi_code == SI_TIMER ||
                       (sender != 0 && (sender == getpid() || is_watcher(watch, sender)));
        if (info.ssi_signo == SIGCHLD || is_ours)
            continue;
        (void)sigaddset(&watch->heard, (int)info.ssi_signo);
        if (board->phase == PHASE_RUNNING) {
            board->heard_ms[watch->role][info.ssi_signo] = clock_boot_ms();
            hold_board_ring(board);
        }
    }
}

void job_watch_turn(struct job_watch *watch, int fd, uint64_t until_ms)
{
    struct hold_board *board = watch->board;
    struct pollfd items[] = {{.fd = watch->lifeline, .events = POLLIN},
                             {.fd = board->bells[watch->role], .events = POLLIN},
                             {.fd = watch->signals, .events = POLLIN},
                             {.fd = fd, .events = POLLIN}};
    eventfd_t n_rings;

    set_timer(watch, until_ms);
    (void)poll(items, N_ELEMENTS(items), -1);
    (void)eventfd_read(board->bells[watch->role], &n_rings);
    if (items[0].revents != 0) {
        (void)close(watch->lifeline);
        watch->lifeline = -1;
        watch->is_wrapper_dead = true;
        hold_board_call_off(board);
    }
    read_signals(watch);
    watch->leader_change = STATUS_NONE;
    watch->next_ms = CLOCK_NEVER;
    bool has_children = reap(watch);
    if (board->phase == PHASE_RUNNING)
        enforce(watch, is_job_gone(watch, has_children));
}
