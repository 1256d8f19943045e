#include "services/cli/front/watch_command.h"
#include "services/cli/line/parse_value.h"

int cmd_lease_watch(const struct invocation *invocation)
{
    if (invocation->n_args == 1 && has_option(invocation, OPTION_prefix))
        return say_usage(invocation, "name either a resource, or a prefix with --prefix");
    return watch_command_run(
        invocation, &(struct watch_request){
                        .resource = invocation->n_args == 1 ? invocation->args[0] : nullptr,
                        .prefix = invocation->n_args == 1 || has_option(invocation, OPTION_prefix)
                                      ? parse_prefix(invocation)
                                      : ""});
}
