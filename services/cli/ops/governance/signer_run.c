#include "services/cli/ops/governance/signer_run.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/keys/card_statement.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

#define TASK "APM2_SIGNER_TASK=card"
#define KEY_VARIABLE "APM2_SIGNER_KEY="
#define NO_SAFETY_FILE "/nonexistent/safety"
constexpr unsigned FILE_STATE_GOOD = 1;
constexpr unsigned FILE_STATE_SIGNS_CARDS = 4;
constexpr int HELLO_MS = 30000;
constexpr int SIGNATURE_MS = 300000; /* it may ask a person */
constexpr unsigned END_MS = 2000;
constexpr unsigned END_PAUSE_MS = 10;
#define MESSAGE_BYTES_MAX (RECORD_BYTES_MAX + 512u)
constexpr int GROUPS_MAX = 256;

/* All that the child needs is prepared before the fork, because the command may have threads. */
struct launch {
    char *argv[5];
    char **environment;
    char chain[2 * sizeof(struct hash) + 1], task[sizeof(TASK)];
    char key[sizeof(KEY_VARIABLE) + 2 * sizeof(struct key)];
    uid_t user; /* 0: it stays as it is */
    gid_t group, groups[GROUPS_MAX];
    int n_groups;
};

/* ---- the process ---- */

/* The node's user may be able to change the setting or the program, so root must not run it. */
static void choose_user(const char *home, struct launch *launch)
{
    struct stat folder;

    if (geteuid() != 0 || home == nullptr || stat(home, &folder) != 0)
        return;
    const struct passwd *entry = getpwuid(folder.st_uid);
    launch->user = folder.st_uid;
    launch->group = entry != nullptr ? entry->pw_gid : folder.st_gid;
    launch->n_groups = GROUPS_MAX;
    if (entry == nullptr ||
        getgrouplist(entry->pw_name, launch->group, launch->groups, &launch->n_groups) < 0)
        launch->n_groups = 0;
}

static void set_environment(const struct signer_command *command, struct launch *launch)
{
    static const struct key none;
    size_t n_inherited = 0, n = 0;

    while (environ[n_inherited] != nullptr)
        n_inherited++;
    launch->environment = mem_new(n_inherited + 3, sizeof(char *));
    memcpy(launch->task, TASK, sizeof(TASK));
    memcpy(launch->key, KEY_VARIABLE, sizeof(KEY_VARIABLE));
    hex_encode(command->key.b, sizeof(command->key.b), launch->key + strlen(KEY_VARIABLE));
    if (command->safety_file == nullptr)
        launch->environment[n++] = launch->task;
    if (command->safety_file == nullptr && !key_eq(&command->key, &none))
        launch->environment[n++] = launch->key;
    memcpy((void *)(launch->environment + n), (const void *)environ, n_inherited * sizeof(char *));
}

static void prepare(const struct signer_command *command, struct launch *launch)
{
    set_environment(command, launch);
    hex_encode(command->chain.b, sizeof(command->chain.b), launch->chain);
    launch->argv[0] = (char *)(uintptr_t)command->program;
    launch->argv[1] = launch->chain;
    launch->argv[2] = (char *)(uintptr_t)command->key_file;
    launch->argv[3] = (char *)(uintptr_t)(command->safety_file != nullptr ? command->safety_file
                                                                          : NO_SAFETY_FILE);
    choose_user(command->home, launch);
}

/* The command's own output may be JSON, so the program's goes to standard error. */
[[noreturn]] static void become_signer(const struct launch *launch, int socket, int failure)
{
    const bool is_set_up =
        dup2(socket, STDIN_FILENO) >= 0 && dup2(STDERR_FILENO, STDOUT_FILENO) >= 0 &&
        (launch->user == 0 || (setgroups((size_t)launch->n_groups, launch->groups) == 0 &&
                               setgid(launch->group) == 0 && setuid(launch->user) == 0)) &&
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0;

    if (is_set_up)
        (void)execve(launch->argv[0], launch->argv, launch->environment);
    const int why = errno;
    (void)!write(failure, &why, sizeof(why));
    _exit(EXIT_FAILURE);
}

/* Returns an errno, or 0. */
static int spawn(const struct launch *launch, struct signer_run *run)
{
    int ends[2], failure[2], why = 0;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return errno;
    run->socket = ends[0];
    if (pipe2(failure, O_CLOEXEC) != 0) {
        why = errno;
        (void)close(ends[1]);
        return why;
    }
    run->pid = fork();
    if (run->pid == 0)
        become_signer(launch, ends[1], failure[1]);
    why = run->pid < 0 ? errno : 0;
    (void)close(ends[1]);
    (void)close(failure[1]);
    (void)!read(failure[0], &why, sizeof(why));
    (void)close(failure[0]);
    return why;
}

/* It gets a moment to close its session with the module. */
void signer_run_end(const struct signer_run *run)
{
    if (run->socket >= 0)
        (void)close(run->socket);
    if (run->pid <= 0)
        return;
    for (uint32_t waited_ms = 0; waited_ms < END_MS; waited_ms += END_PAUSE_MS) {
        if (waitpid(run->pid, nullptr, WNOHANG) != 0)
            return;
        clock_sleep_ms(END_PAUSE_MS);
    }
    (void)kill(run->pid, SIGKILL);
    (void)waitpid(run->pid, nullptr, 0);
}

/* ---- messages ---- */

static enum apm_err receive(const struct signer_run *run, int timeout_ms,
                            uint8_t room[MESSAGE_BYTES_MAX], struct span *ret_message,
                            struct error_detail *ret_detail)
{
    struct pollfd input = {.fd = run->socket, .events = POLLIN};
    int n_ready;

    do {
        n_ready = poll(&input, 1, timeout_ms);
    } while (n_ready < 0 && errno == EINTR);
    if (n_ready <= 0)
        return explain(ret_detail, APM_ERR_TIMED_OUT, "it has not answered within %d s",
                       timeout_ms / 1000);
    const ssize_t size = recv(run->socket, room, MESSAGE_BYTES_MAX, 0);
    if (size <= 0)
        return explain(ret_detail, APM_ERR_FAILED, "it has ended without an answer");
    *ret_message = span_of(room, (size_t)size);
    return APM_OK;
}

static enum apm_err read_hello(struct signer_run *run, struct error_detail *ret_detail)
{
    UNCLEARED uint8_t room[MESSAGE_BYTES_MAX];
    struct wire_sign_hello hello;
    struct wire_safety record;
    struct span message = {nullptr, 0};
    const enum apm_err err = receive(run, HELLO_MS, room, &message, ret_detail);

    if (err != APM_OK)
        return err;
    if (wire_decode_as(WIRE_sign_hello, message, &hello) != WIRE_OK)
        return explain(ret_detail, APM_ERR_FAILED, "its first message is malformed");
    if (hello.error != APM_OK)
        return explain(ret_detail, APM_ERR_FAILED, "%.*s", (int)hello.detail.size,
                       (const char *)hello.detail.data);
    run->key = hello.key;
    run->signs_cards = hello.file_state == FILE_STATE_SIGNS_CARDS;
    if (hello.file_state == FILE_STATE_GOOD &&
        wire_decode_as(WIRE_safety, hello.record, &record) == WIRE_OK && record.observing == 0)
        run->instance = record.instance;
    return APM_OK;
}

enum apm_err signer_run_start(const struct signer_command *command, struct signer_run *ret_run,
                              struct error_detail *ret_detail)
{
    struct signer_run run = {.socket = -1};
    struct launch launch = {.user = 0};

    prepare(command, &launch);
    const int why = spawn(&launch, &run);
    free((void *)launch.environment);
    const enum apm_err err =
        why != 0 ? explain(ret_detail, APM_ERR_CONFIG, "it cannot be run: %s", strerror(why))
                 : read_hello(&run, ret_detail);
    if (err == APM_OK)
        *ret_run = run;
    else
        signer_run_end(&run);
    return err;
}

enum apm_err signer_run_sign(const struct signer_run *run, struct card *card,
                             struct error_detail *ret_detail)
{
    UNCLEARED uint8_t room[MESSAGE_BYTES_MAX];
    struct wire_sign_reply reply;
    struct span message = {nullptr, 0};
    struct card signed_card = *card;
    size_t size;

    MUST(run->signs_cards);
    uint8_t *statement = card_statement(card, &size);
    (void)send(run->socket, statement, size, MSG_NOSIGNAL); /* if it has ended, no answer comes */
    free(statement);
    const enum apm_err err = receive(run, SIGNATURE_MS, room, &message, ret_detail);
    if (err != APM_OK)
        return err;
    if (wire_decode_as(WIRE_sign_reply, message, &reply) != WIRE_OK)
        return explain(ret_detail, APM_ERR_FAILED, "its answer is malformed");
    if (reply.verdict != 0 || reply.sigs.size != sizeof(struct sig))
        return explain(ret_detail, APM_ERR_REJECTED, "it has refused the card");
    memcpy(signed_card.signature.b, reply.sigs.data, sizeof(struct sig));
    if (!card_verify(&signed_card))
        return explain(ret_detail, APM_ERR_FAILED, "its signature of the card is wrong");
    *card = signed_card;
    return APM_OK;
}
