#include "services/cli/login/login_run.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/login/id_token.h"
#include "services/cli/object/object_write.h"

#define EXIT_NOT_RUN 126
#define EXIT_NOT_FOUND 127
#define EXIT_BY_SIGNAL 128
#define WARNING_MS 2000u
#define OTHER_KEY_VARIABLE "APM2_KEY_PEM"

json_t *login_environment(const struct login_folder *folder, const json_t *login)
{
    return json_pack("{s:o, s:o, s:s}", "APM2_CLUSTER", json_string_nocheck(folder->genesis),
                     "APM2_KEY", json_string_nocheck(folder->key), "APM2_LOGIN_NAMESPACE",
                     json_text(login, "namespace"));
}

void login_print_exports(const struct login_folder *folder, const json_t *login)
{
    json_t *variables = login_environment(folder, login);

    (void)printf("unset " OTHER_KEY_VARIABLE ";\n");
    for (void *at = json_object_iter(variables); at != NULL;
         at = json_object_iter_next(variables, at)) {
        (void)printf("export %s='", json_object_iter_key(at));
        for (const char *c = json_string_value(json_object_iter_value(at)); *c != 0; c++)
            (void)printf(*c == '\'' ? "'\\%c'" : "%c", *c);
        (void)printf("';\n");
    }
    json_decref(variables);
}

static void set_environment(const struct login_folder *folder, const json_t *login)
{
    json_t *variables = login_environment(folder, login);

    (void)unsetenv(OTHER_KEY_VARIABLE);
    (void)unsetenv(ID_TOKEN_VARIABLE);
    for (void *at = json_object_iter(variables); at != NULL;
         at = json_object_iter_next(variables, at))
        (void)setenv(json_object_iter_key(at), json_string_value(json_object_iter_value(at)), 1);
    json_decref(variables);
}

static int say_not_run(const char *program)
{
    const int why = errno;

    (void)fprintf(stderr, "apm2: cannot run %s: %s\n", program, strerrordesc_np(why));
    return why == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN;
}

/* The child shares our process group, so it gets the terminal's keys by itself. As a container's
 * first process, this one also inherits orphans. */
static int wait_for(pid_t child, const sigset_t *signals, uint64_t warning_ms)
{
    for (;;) {
        siginfo_t info;
        int status = 0;
        if (clock_wall_ms() >= warning_ms) {
            (void)fputs("apm2: warning: the login is expiring, and its key will be refused\n",
                        stderr);
            warning_ms = UINT64_MAX;
        }
        const pid_t ended = waitpid(-1, &status, WNOHANG);
        if (ended == child)
            return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_BY_SIGNAL + WTERMSIG(status);
        if (ended <= 0 && sigtimedwait(signals, &info, &(struct timespec){.tv_sec = 1}) > 0 &&
            info.si_signo != SIGCHLD && (info.si_code != SI_KERNEL || info.si_signo == SIGHUP))
            (void)kill(child, info.si_signo);
    }
}

/* The signals stay blocked afterwards, so that a late one does not leave the key behind. */
static int run_program(char *const *program, uint64_t warning_ms)
{
    static const int awaited[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
    sigset_t signals, before;

    (void)sigemptyset(&signals);
    for (size_t i = 0; i < N_ELEMENTS(awaited); i++)
        (void)sigaddset(&signals, awaited[i]);
    (void)sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    (void)sigprocmask(SIG_BLOCK, &signals, &before);
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child != 0)
        return child > 0 ? wait_for(child, &signals, warning_ms) : say_not_run(program[0]);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    (void)execvp(program[0], program);
    _exit(say_not_run(program[0]));
}

static void log_out(const struct invocation *invocation, const struct login_folder *folder,
                    const json_t *login)
{
    const struct invocation as_login = {
        .command = invocation->command,
        .option = {[OPTION_cluster] = folder->genesis,
                   [OPTION_key] = folder->key,
                   [OPTION_namespace] = json_text(login, "namespace"),
                   [OPTION_timeout] = "5s"}};
    struct command_error error = {0};
    struct object_writer writer;

    if (object_writer_open(&as_login, &writer, &error) == APM_OK)
        error.err = object_writer_event(
            &writer, "CapabilityRevoked",
            json_pack("{s:s}", "capability_id", json_text(login, "capability")), &error);
    (void)object_writer_close(&writer, &(struct command_error){0});
    if (error.err == APM_OK || say_is_json(invocation))
        return;
    if (clock_wall_ms() >= json_u64(login, "expires_ms"))
        (void)fputs("apm2: note: the login expired before the command ended; see --ttl and the "
                    "setting gateway_login_ttl\n",
                    stderr);
    else
        (void)fprintf(stderr, "apm2: note: could not log out: %s\n", error.message);
}

int login_run(const struct invocation *invocation, const struct login_folder *folder,
              const json_t *login)
{
    const uint64_t warning_ms =
        say_is_json(invocation) ? UINT64_MAX : json_u64(login, "expires_ms") - WARNING_MS;

    set_environment(folder, login);
    const int code = run_program(invocation->program, warning_ms);
    log_out(invocation, folder, login);
    login_folder_remove(folder);
    return code;
}
