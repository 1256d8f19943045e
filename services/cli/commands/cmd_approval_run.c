#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "services/cli/approval/approval_text.h"
#include "services/cli/approval/approval_wait.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_text.h"
#include "common/platform/os/child_program.h"
#include "common/platform/json/json_show.h"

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
    char seq[24] = "";

    if (json_object_get(approval, "seq") != nullptr)
        (void)snprintf(seq, sizeof(seq), "%llu", (unsigned long long)json_u64(approval, "seq"));
    (void)setenv("APM2_APPROVAL_ID", id, 1);
    (void)setenv("APM2_APPROVAL_NAMESPACE", json_text(approval, "namespace"), 1);
    (void)setenv("APM2_APPROVAL_SEQ", seq, 1);
    if (say_is_json(invocation)) {
        json_show_line(approval, stderr, JSON_COMPACT);
        return;
    }
    (void)fprintf(stderr, "apm2: approved, and used%s%s\napm2: for a proof: %s\n",
                  seq[0] != 0 ? " in record " : "", seq,
                  say_next(invocation, advice("apm2 proof get --object %s", id).text).text);
}

/* The command takes this process's place, so signals, the terminal and the exit code are its own.
 */
int cmd_approval_run(const struct invocation *invocation)
{
    char *const *program = invocation->program;
    struct command_error error = {0};
    json_t *approval = nullptr;
    struct error_detail why;
    /* A typing error is not worth anybody's approval. */
    const int code = child_program_check(program[0], &why);

    if (code != 0)
        return say_not_run(code, why.text);
    if (approval_wait(invocation, payload_of(invocation), &approval, &error) != APM_OK)
        return say_error(invocation, &error);
    announce(invocation, approval);
    json_decref(approval);
    (void)fflush(nullptr);
    return say_not_run(child_program_exec(program, &why), why.text);
}
