#include "services/cli/ops/login/login_run.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/child_program.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "services/cli/ops/login/id_token.h"
#include "services/cli/ops/login/login_out.h"
#include "services/cli/ops/login/login_upkeep.h"
#include "services/cli/ops/login/signal_witness.h"

constexpr int EXIT_BY_SIGNAL = 128;

json_t *login_environment(const struct login_folder *folder, const json_t *login)
{
    return json_pack("{s:o, s:o, s:s}", "APM2_CLUSTER", json_string_nocheck(folder->genesis),
                     "APM2_KEY", json_string_nocheck(folder->key), "APM2_LOGIN_NAMESPACE",
                     json_text(login, "namespace"));
}

static void set_environment(const struct login_folder *folder, const json_t *login)
{
    json_t *variables = login_environment(folder, login);

    (void)unsetenv(OTHER_KEY_VARIABLE);
    (void)unsetenv(ID_TOKEN_VARIABLE);
    for (void *at = json_object_iter(variables); at != nullptr;
         at = json_object_iter_next(variables, at))
        (void)setenv(json_object_iter_key(at), json_string_value(json_object_iter_value(at)), 1);
    json_decref(variables);
}

struct run {
    sigset_t signals; /* that are blocked, and passed on */
    pid_t child;
    pid_t upkeep; /* 0: it has ended */
    int witness;
};

/* The child shares our process group, so it gets the terminal's keys and a runner's signal for the
 * group by itself. A command such as timeout(1) moves to a group of its own. */
static void pass_on(const struct run *run, int number)
{
    const bool is_for_group = signal_witness_has_heard(run->witness, number);
    sigset_t same;

    (void)sigemptyset(&same);
    (void)sigaddset(&same, number);
    if (is_for_group) /* the sender may have signalled us first, and then the group */
        (void)sigtimedwait(&same, nullptr, &(struct timespec){0});
    if (!is_for_group || getpgid(run->child) != getpgrp())
        (void)kill(run->child, number);
}

/* As a container's first process, this one also inherits orphans. */
static int wait_for(struct run *run)
{
    for (;;) {
        int status = 0;
        const pid_t ended = waitpid(-1, &status, WNOHANG);
        if (ended == run->child)
            return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_BY_SIGNAL + WTERMSIG(status);
        if (ended == run->upkeep)
            run->upkeep = 0;
        const int number = ended <= 0 ? sigwaitinfo(&run->signals, nullptr) : 0;
        if (number > 0 && number != SIGCHLD)
            pass_on(run, number);
    }
}

static pid_t start_upkeep(struct login_wish *wish, const struct login_folder *folder,
                          const json_t *login)
{
    const pid_t parent = getpid(), pid = fork();

    if (pid < 0)
        tell_warning("warning: the login will not be extended: %s", strerrordesc_np(errno));
    if (pid != 0)
        return pid > 0 ? pid : 0;
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() == parent)
        login_upkeep(wish, folder, login);
    _exit(0);
}

static int attend(struct run *run, struct login_wish *wish, const struct login_folder *folder,
                  const json_t *login)
{
    char *const *last = wish->program;

    while (last[1] != nullptr)
        last++;
    run->witness = signal_witness_start(*last);
    run->upkeep = start_upkeep(wish, folder, login);
    const int code = wait_for(run);
    if (run->upkeep != 0 && kill(run->upkeep, SIGKILL) == 0)
        (void)waitpid(run->upkeep, nullptr, 0);
    if (run->witness >= 0)
        (void)close(run->witness);
    return code;
}

/* The signals stay blocked afterwards, so that a late one does not leave the key behind. */
static int run_program(struct login_wish *wish, const struct login_folder *folder,
                       const json_t *login, login_not_run *not_run)
{
    static const int awaited[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
    char *const *program = wish->program;
    struct run run = {.child = 0};
    sigset_t before;

    (void)sigemptyset(&run.signals);
    for (size_t i = 0; i < N_ELEMENTS(awaited); i++)
        (void)sigaddset(&run.signals, awaited[i]);
    (void)sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, nullptr);
    (void)sigprocmask(SIG_BLOCK, &run.signals, &before);
    (void)fflush(nullptr);
    run.child = fork();
    if (run.child != 0)
        return run.child > 0 ? attend(&run, wish, folder, login)
                             : not_run(126, strerrordesc_np(errno));
    set_environment(folder, login);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    (void)sigprocmask(SIG_SETMASK, &before, nullptr);
    struct error_detail why;
    _exit(not_run(child_program_exec(program, &why), why.text));
}

static void log_out(const struct login_wish *wish, const struct login_folder *folder,
                    const json_t *login)
{

    struct login_parts parts = {.space = json_text(login, "namespace"),
                                .n = json_array_size(json_object_get(login, "grants"))};
    struct command_error error = {0};

    MUST(json_field_hex(login, "public_key", sizeof(parts.key.b), parts.key.b));
    if (login_out(folder, &parts, &error) == APM_OK)
        return;
    const uint64_t end_ms = login_folder_end_ms(folder);
    if (clock_wall_ms() >= end_ms)
        tell_note("note: the login %s before the command ended: %s",
                  login_is_cut_short(wish, end_ms) ? "was cut short" : "expired",
                  login_end_cause(wish, login, end_ms));
    else if (error.err == APM_ERR_DENIED)
        tell_note("note: the login or its caller was revoked before the command ended");
    else
        tell_note("note: could not log out: %s", error.message);
}

int login_run(struct login_wish *wish, const struct login_folder *folder, const json_t *login,
              login_not_run *not_run)
{
    const int code = run_program(wish, folder, login, not_run);

    log_out(wish, folder, login);
    login_folder_remove(folder);
    return code;
}
