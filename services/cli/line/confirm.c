#include "services/cli/line/confirm.h"

#include <stdio.h>
#include <unistd.h>

static bool is_yes(const char *answer)
{
    return strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0;
}

static enum apm_err ask_person(const char *what, struct command_error *error)
{
    char answer[16] = "";
    (void)fprintf(stderr, "%s. Go on? [y/N] ", what);
    (void)fflush(stderr);
    if (fgets(answer, sizeof(answer), stdin) != nullptr && is_yes(answer))
        return APM_OK;
    return command_fail(error, APM_ERR_FAILED, "nothing was changed");
}

bool confirm_has_person(const struct invocation *invocation)
{
    return !say_is_json(invocation) && isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
}

enum apm_err confirm(const struct invocation *invocation, const char *what,
                     struct command_error *ret_error)
{
    if (has_option(invocation, OPTION_yes))
        return APM_OK;
    if (confirm_has_person(invocation))
        return ask_person(what, ret_error);
    (void)command_fail(ret_error, APM_ERR_USAGE,
                       "%s, and there is no terminal to ask for confirmation", what);
    command_hint(ret_error, "repeat the command with --yes");
    return APM_ERR_USAGE;
}
