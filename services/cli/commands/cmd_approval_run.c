#include <limits.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/child_program.h"
#include "services/cli/front/approval_text.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/approval/approval_wait.h"
#include "services/cli/output/output_text.h"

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

static void say_asked(const void *context, const json_t *request)
{
    const struct invocation *invocation = context;
    const char *id = json_text(request, "id");

    if (say_is_json(invocation))
        json_show_line(request, stderr, JSON_COMPACT);
    else
        (void)fprintf(
            stderr, "apm2: request %s\napm2: approvers type: %s\n", id,
            say_next(invocation, advice("apm2 approval approve %s --key PEM", id).text).text);
}

static enum apm_err obtain(const struct invocation *invocation, struct approval_end *ret_end,
                           struct command_error *error)
{
    struct approval_wish wish = {.policy = invocation->option[OPTION_policy],
                                 .action = invocation->program[0],
                                 .on_asked = say_asked,
                                 .context = invocation};

    if (parse_ms(invocation, OPTION_ttl, &wish.ttl_ms, error) != APM_OK)
        return error->err;
    if (has_option(invocation, OPTION_ttl) && wish.ttl_ms == 0)
        return command_fail(error, APM_ERR_USAGE, "--ttl: must be longer than 0");
    char *payload = json_into_text(payload_of(invocation), JSON_COMPACT);
    wish.payload = payload;
    const enum apm_err err = approval_wait(&invocation->target, &wish, ret_end, error);
    free(payload);
    return err;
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
    struct approval_end end = {};
    struct error_detail why;
    /* A typing error is not worth anybody's approval. */
    const int code = child_program_check(program[0], &why);

    if (code != 0)
        return say_not_run(code, why.text);
    if (obtain(invocation, &end, &error) != APM_OK) {
        const int exit_code = say_error(invocation, &error);
        if (end.signal == 0)
            return exit_code;
        (void)raise(end.signal);
        return 128 + end.signal; /* process 1 does not die of its own signals */
    }
    announce(invocation, end.approval);
    json_decref(end.approval);
    (void)fflush(nullptr);
    return say_not_run(child_program_exec(program, &why), why.text);
}
