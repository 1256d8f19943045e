#include "services/cli/ops/ledger/copy_command.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/landlock.h"

/* Between TERM and KILL, to cancel an upload. */
constexpr unsigned GRACE_MS = 5000;
constexpr int EXIT_CANNOT_RUN = 126;
constexpr int EXIT_NOT_FOUND = 127;

/* Closes the folder of the node's keys for this process and its children. systemd and the container
 * files hide it anyway, but not from a command that is typed, nor if key_file names another place.
 */
static bool hide_keys(const struct conf *conf)
{
    char key[PATH_MAX];
    struct landlock rules;

    if (realpath(conf_str(conf, SETTING_key_file), key) == nullptr || access(key, R_OK) != 0)
        return true;
    if (!landlock_begin(LANDLOCK_SCOPE_READING, &rules))
        return false;
    landlock_allow_around(&rules, key);
    landlock_allow(&rules, conf_str(conf, SETTING_backup));
    landlock_allow(&rules, conf_str(conf, SETTING_genesis));
    return landlock_enforce(&rules);
}

[[noreturn]] static void become_command(const struct conf *conf, const char *name)
{
    sigset_t none;

    (void)sigemptyset(&none);
    (void)signal(SIGPIPE, SIG_DFL);
    if (!hide_keys(conf)) {
        (void)dprintf(STDERR_FILENO,
                      "backup_command could read the signing key, and Landlock is not available to "
                      "prevent that: run it with `systemctl restart apm2-backup-copy`, or in the "
                      "container backup-copy\n");
        _exit(EXIT_CANNOT_RUN);
    }
    /* It needs no key, so it is not told where the passphrase is. */
    if (setsid() >= 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 &&
        freopen("/dev/null", "r", stdin) != nullptr && dup2(STDERR_FILENO, STDOUT_FILENO) >= 0 &&
        setenv("APM2_BACKUP_FILE", conf_str(conf, SETTING_backup), 1) == 0 &&
        setenv("APM2_BACKUP_NAME", name, 1) == 0 &&
        setenv("APM2_BACKUP_GENESIS", conf_str(conf, SETTING_genesis), 1) == 0 &&
        unsetenv("APM2_PASSPHRASE_FILE") == 0 && sigprocmask(SIG_SETMASK, &none, nullptr) == 0)
        /* Debian 12's sh has no pipefail. */
        (void)execl("/bin/bash", "bash", "-e", "-o", "pipefail", "-c",
                    conf_str(conf, SETTING_backup_command), (char *)nullptr);
    _exit(EXIT_CANNOT_RUN);
}

/* The child is not reaped, so that no other process group can get its number. */
static bool has_ended(pid_t child)
{
    siginfo_t info = {0};

    return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

/* Returns SIGCHLD once the child has ended, another of `signals` that came before, or 0 if the time
 * is over. */
static int await(pid_t child, const sigset_t *signals, uint64_t patience_ms)
{
    const uint64_t end_ms = clock_mono_ms() + patience_ms;

    while (!has_ended(child)) {
        const uint64_t now_ms = clock_mono_ms();
        if (now_ms >= end_ms)
            return 0;
        const struct timespec left = {.tv_sec = (time_t)((end_ms - now_ms) / 1000),
                                      .tv_nsec = (long)((end_ms - now_ms) % 1000) * 1000000};
        const int number = sigtimedwait(signals, nullptr, &left);
        if (number > 0 && number != SIGCHLD)
            return number;
    }
    return SIGCHLD;
}

/* Returns the child's status. */
static int end_all(pid_t child, const sigset_t *signals)
{
    int status = 0;

    (void)kill(-child, SIGTERM);
    (void)await(child, signals, GRACE_MS);
    (void)kill(child, SIGKILL); /* it may not have begun its group yet */
    (void)kill(-child, SIGKILL);
    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return status;
}

static enum apm_err judge(int status, struct error_detail *detail)
{
    if (WIFSIGNALED(status))
        return explain(detail, APM_ERR_FAILED, "backup_command was ended by signal %d",
                       WTERMSIG(status));
    const int code = WEXITSTATUS(status);
    if (code == 0)
        return APM_OK;
    return explain(detail, APM_ERR_FAILED, "backup_command exited with %d%s", code,
                   code == EXIT_NOT_FOUND    ? ", which means that a program was not found"
                   : code == EXIT_CANNOT_RUN ? ", which means that a program may not be run"
                                             : "");
}

/* A signal that this program ignores, as under nohup, does not stop the command either. */
static sigset_t signals_to_await(void)
{
    static const int stops[] = {SIGTERM, SIGINT, SIGHUP};
    sigset_t signals;

    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGCHLD);
    for (size_t i = 0; i < N_ELEMENTS(stops); i++) {
        struct sigaction action;
        if (sigaction(stops[i], nullptr, &action) == 0 && action.sa_handler != SIG_IGN)
            (void)sigaddset(&signals, stops[i]);
    }
    return signals;
}

enum apm_err copy_command_run(const struct conf *conf, const char *name,
                              struct error_detail *ret_detail)
{
    const uint64_t timeout_ms = conf_ms(conf, SETTING_backup_command_timeout);
    const sigset_t signals = signals_to_await();
    sigset_t before;

    (void)signal(SIGCHLD, SIG_DFL); /* if it were ignored, the exit code would be lost */
    (void)sigprocmask(SIG_BLOCK, &signals, &before);
    (void)fflush(nullptr);
    const pid_t child = fork();
    if (child == 0)
        become_command(conf, name);
    if (child < 0) {
        (void)explain(ret_detail, APM_ERR_FAILED, "backup_command could not be started: %m");
        (void)sigprocmask(SIG_SETMASK, &before, nullptr);
        return APM_ERR_FAILED;
    }
    const int cause = await(child, &signals, timeout_ms);
    const int status = end_all(child, &signals);
    (void)sigprocmask(SIG_SETMASK, &before, nullptr);
    if (cause == 0)
        return explain(ret_detail, APM_ERR_TIMED_OUT,
                       "backup_command was stopped after %llu s, the backup_command_timeout",
                       (unsigned long long)(timeout_ms / 1000));
    if (cause == SIGCHLD)
        return judge(status, ret_detail);
    (void)raise(cause);
    return explain(ret_detail, APM_ERR_FAILED, "backup_command was interrupted");
}
