#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/child_program.h"
#include "common/pure/base/quantity.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/lease/file_fence.h"

static bool read_token(const struct invocation *invocation, uint64_t *ret_token)
{
    const char *text = invocation->option[OPTION_token];

    text = text != nullptr ? text : getenv("APM2_LEASE_TOKEN");
    return text != nullptr && quantity_read(text, no_units, ret_token);
}

/* The lock is held here and by the program, until all that it started has ended: children that
 * close their descriptors, and those that outlive their parents, too. */
static int wait_for_all(pid_t leader, const sigset_t *watched)
{
    int status = 0, exit_code = 0, number = 0;

    for (;;) {
        pid_t ended = waitpid(-1, &status, WNOHANG);
        if (ended < 0 && errno == ECHILD)
            return exit_code;
        if (ended == leader)
            exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        /* Keys of the terminal reach the program as well; other signals are passed on. */
        if (ended == 0 && sigwait(watched, &number) == 0 && (number == SIGTERM || number == SIGHUP))
            (void)kill(leader, number);
    }
}

static void watch_signals(sigset_t *ret_watched)
{
    (void)sigemptyset(ret_watched);
    (void)sigaddset(ret_watched, SIGCHLD);
    (void)sigaddset(ret_watched, SIGTERM);
    (void)sigaddset(ret_watched, SIGHUP);
    (void)sigaddset(ret_watched, SIGINT);
    (void)sigaddset(ret_watched, SIGQUIT);
}

[[noreturn]] static void run(char *const *program, const sigset_t *before)
{
    struct error_detail why;

    (void)sigprocmask(SIG_SETMASK, before, nullptr);
    const int code = child_program_exec(program, &why);
    _exit(say_not_run(code, why.text));
}

int cmd_fence_run(const struct invocation *invocation)
{
    struct command_error error = {0};
    sigset_t watched, before;
    uint64_t token = 0;

    if (!read_token(invocation, &token))
        return say_usage(invocation,
                         "no token: run this by way of `apm2 lease hold`, or give --token N");
    if (file_fence_enter(invocation->args[0], token, &error) != APM_OK)
        return say_error(invocation, &error);

    watch_signals(&watched);
    (void)sigprocmask(SIG_BLOCK, &watched, &before);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    pid_t leader = fork();
    if (leader == 0)
        run(invocation->program, &before);
    if (leader < 0) {
        (void)command_fail(&error, APM_ERR_FAILED, "cannot start %s", invocation->program[0]);
        return say_error(invocation, &error);
    }
    return wait_for_all(leader, &watched);
}
