#include "services/cli/front/watch_command.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned LINES_DEFAULT = 20;
constexpr unsigned LINES_MAX = 100000;

int cmd_ledger_tail(const struct invocation *invocation)
{
    struct watch_request command = {.subject = WATCH_RECORDS, .n_last = LINES_DEFAULT};
    struct command_error error = {0};

    if (has_option(invocation, OPTION_lines) && has_option(invocation, OPTION_from))
        return say_usage(invocation, "--lines and --from both say where to begin; give one");
    if (parse_u64(invocation, OPTION_lines, (struct bounds){0, LINES_MAX}, &command.n_last,
                  &error) != APM_OK)
        return say_error(invocation, &error);
    return watch_command_run(invocation, &command);
}
