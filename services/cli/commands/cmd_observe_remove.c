#include "services/cli/line/parse_value.h"
#include "services/cli/observe/cleanup.h"
#include "services/cli/observe/reporting.h"

int cmd_observe_remove(const struct invocation *invocation)
{
    const struct apm2_observation item = {.op = APM2_OBSERVE_REMOVE,
                                          .id = invocation->args[0],
                                          .kind = invocation->option[OPTION_kind],
                                          .json = invocation->n_args > 1 ? invocation->args[1]
                                                                         : nullptr};
    struct command_error error = {0};

    if (parse_check_no_pattern(invocation, &error) != APM_OK)
        return say_error(invocation, &error);
    if ((invocation->n_args > 0) + has_option(invocation, OPTION_prefix) +
            has_option(invocation, OPTION_all) !=
        1)
        return say_usage(invocation, "name one thing to remove: an ID, --prefix PREFIX or --all");
    if (invocation->n_args == 0)
        return cleanup_run(invocation);
    if (has_option(invocation, OPTION_older_than) || has_option(invocation, OPTION_dry_run) ||
        has_option(invocation, OPTION_after))
        return say_usage(
            invocation,
            "--older-than, --dry-run and --after go with --prefix or --all, not with an ID");
    return reporting_send(invocation, &item);
}
