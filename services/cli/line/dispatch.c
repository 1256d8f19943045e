#include "services/cli/line/dispatch.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/buf.h"
#include "services/cli/line/help.h"
#include "services/cli/line/key_options.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/line/say.h"
#include "services/cli/line/terminal.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/ops/keys/key_source.h"

/* Asked for, it is an answer; otherwise the command is incomplete. */
static int help_group(const struct invocation *invocation, const char *words)
{
    if (has_option(invocation, OPTION_help))
        return help_print_group(stdout, words);
    if (say_is_json(invocation))
        return say_usage(invocation, "\"%s\" is followed by another word", words);
    (void)help_print_group(stderr, words);
    return apm_err_exit(APM_ERR_USAGE);
}

/* "--holder NAME --ttl TIME": what is required and was not given. */
static void list_missing(const struct invocation *invocation, struct buf *ret_text)
{
    for (uint32_t i = 0; i < OPTION_END; i++) {
        char text[OPTION_TEXT_BYTES];
        if (!command_requires(invocation->command, (enum option)i) ||
            has_option(invocation, (enum option)i))
            continue;
        help_option_text((enum option)i, text);
        (void)buf_printf(ret_text, "%s%s", ret_text->size > 0 ? " " : "", text);
    }
}

static int run_command(struct invocation *invocation)
{
    struct command_error error = {0};
    if (parse_target(invocation, &error) != APM_OK ||
        parse_check_names(invocation, &error) != APM_OK ||
        key_options_check_stdin(invocation, &error) != APM_OK)
        return say_error(invocation, &error);
    if (invocation->target.timeout_ms > 0)
        ssh_agent_set_timeout(invocation->target.timeout_ms);
    say_listen(invocation);

    struct buf missing;
    buf_init(&missing, KIB);
    list_missing(invocation, &missing);
    int exit_code = missing.size == 0 ? invocation->command->run(invocation)
                                      : say_usage(invocation, "\"%s\" also needs %s",
                                                  invocation->command->words, buf_str(&missing));
    buf_release(&missing);
    return exit_code;
}

/* A login's key has rights in one namespace, so that is the default of what it signs. */
static void default_to_login(struct invocation *invocation)
{
    const char *space = getenv("APM2_LOGIN_NAMESPACE");

    if (space != nullptr && space[0] != 0 && invocation->command->options(OPTION_key) &&
        invocation->command->options(OPTION_namespace) && !has_option(invocation, OPTION_key) &&
        !has_option(invocation, OPTION_namespace))
        invocation->option[OPTION_namespace] = space;
}

static int run(int argc, char **argv, struct invocation *invocation)
{
    char message[PARSE_MESSAGE_BYTES];
    enum parse_verdict verdict = command_parse(argc - 1, argv + 1, invocation, message);

    if (verdict == PARSE_GROUP)
        return help_group(invocation, message);
    if (verdict == PARSE_BAD && strstr(message, "-----BEGIN") != nullptr) /* it may be a secret */
        return say_usage(invocation, "a key's text was given in place of a file name");
    if (verdict == PARSE_BAD)
        return say_usage(invocation, "%s", message);
    bool is_help = has_option(invocation, OPTION_help);
    if (verdict == PARSE_EMPTY && !is_help && say_is_json(invocation))
        return say_usage(invocation, "a command is missing");
    if (verdict == PARSE_EMPTY) {
        (void)help_print_overview(is_help ? stdout : stderr, has_option(invocation, OPTION_all));
        return is_help ? 0 : apm_err_exit(APM_ERR_USAGE);
    }
    if (is_help)
        return help_print(stdout, invocation->command);
    default_to_login(invocation);
    return run_command(invocation);
}

/* A result that never left the process is no success, whatever the command did. */
static int finish(const struct invocation *invocation, int exit_code)
{
    struct command_error error;
    int why = 0;
    if (terminal_end(&why) || exit_code != 0)
        return exit_code;
    (void)command_fail(&error, APM_ERR_IO, "the output could not be written completely%s%s",
                       why != 0 ? ": " : "", why != 0 ? strerror(why) : "");
    command_hint(&error, "make room, or send the output elsewhere; what the command did is done");
    return say_error(invocation, &error);
}

int dispatch(int argc, char **argv)
{
    struct invocation invocation;
    terminal_guard();
    key_source_begin();
    int exit_code = run(argc, argv, &invocation);
    sessions_end();
    key_source_end();
    return finish(&invocation, exit_code);
}
