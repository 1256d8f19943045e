#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "services/cli/approval/approval_text.h"
#include "services/cli/approval/approval_wait.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_text.h"
#include "common/platform/json/json_show.h"

constexpr int EXIT_NOT_RUN = 126;
constexpr int EXIT_NOT_FOUND = 127;

static int say_not_run(const char *program, int why)
{
    (void)fprintf(stderr, "apm2: cannot run %s: %s\n", program, strerrordesc_np(why));
    return why == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN;
}

/* 0, or the errno that exec would meet: a typing error is not worth anybody's approval. */
static int check_program(const char *program)
{
    const char *path = getenv("PATH");
    int why = ENOENT;

    if (strchr(program, '/') != nullptr)
        return access(program, X_OK) == 0 ? 0 : errno;
    if (path == nullptr)
        return 0;
    for (const char *dir = path;; dir += strcspn(dir, ":") + 1) {
        const int size = (int)strcspn(dir, ":");
        char file[PATH_MAX];
        int n = snprintf(file, sizeof(file), "%.*s%s%s", size, dir, size > 0 ? "/" : "", program);
        if (n > 0 && (size_t)n < sizeof(file) && program[0] != 0 && access(file, F_OK) == 0) {
            if (access(file, X_OK) == 0)
                return 0;
            why = EACCES;
        }
        if (dir[size] == 0)
            return why;
    }
}

static void set_text(json_t *action, const char *name, char *text)
{
    char *const one[] = {text, nullptr};
    json_t *words = approval_command_json(one);

    (void)json_object_set(action, name, json_array_get(words, 0));
    json_decref(words);
}

static json_t *payload_of(const struct invocation *invocation)
{
    json_t *action = json_pack("{s:o}", "command", approval_command_json(invocation->program));
    const struct passwd *user = getpwuid(geteuid());
    char host[HOST_NAME_MAX + 1] = "", directory[PATH_MAX];

    if (getcwd(directory, sizeof(directory)) != nullptr)
        set_text(action, "directory", directory);
    if (gethostname(host, sizeof(host) - 1) == 0)
        set_text(action, "host", host);
    if (user != nullptr)
        set_text(action, "user", user->pw_name);
    else
        (void)json_object_set_new(action, "user", json_integer(geteuid()));
    return json_pack("{s:o, s:s*}", "action", action, "reason", invocation->option[OPTION_reason]);
}

static void announce(const struct invocation *invocation, const json_t *approval)
{
    const char *id = json_text(approval, "id");
    char command[sizeof(struct next_command)], seq[24] = "";

    if (json_object_get(approval, "seq") != nullptr)
        (void)snprintf(seq, sizeof(seq), "%llu", (unsigned long long)json_u64(approval, "seq"));
    (void)setenv("APM2_APPROVAL_ID", id, 1);
    (void)setenv("APM2_APPROVAL_NAMESPACE", json_text(approval, "namespace"), 1);
    (void)setenv("APM2_APPROVAL_SEQ", seq, 1);
    if (say_is_json(invocation)) {
        json_show_line(approval, stderr, JSON_COMPACT);
        return;
    }
    (void)snprintf(command, sizeof(command), "apm2 proof get --object %s%s", id,
                   namespace_flag(&invocation->target).text);
    (void)fprintf(stderr, "apm2: approved, and used%s%s\napm2: for a proof: %s\n",
                  seq[0] != 0 ? " in record " : "", seq, say_next(invocation, command).text);
}

/* The command takes this process's place, so signals, the terminal and the exit code are its own.
 */
int cmd_approval_run(const struct invocation *invocation)
{
    char *const *program = invocation->program;
    struct command_error error = {0};
    json_t *approval = nullptr;
    int why = check_program(program[0]);

    if (why != 0)
        return say_not_run(program[0], why);
    if (approval_wait(invocation, payload_of(invocation), &approval, &error) != APM_OK)
        return say_error(invocation, &error);
    announce(invocation, approval);
    json_decref(approval);
    (void)fflush(nullptr);
    (void)execvp(program[0], program);
    return say_not_run(program[0], errno);
}
