#include "services/cli/front/object_write.h"
#include "services/cli/front/watch_command.h"
#include "services/cli/line/parse_value.h"

int cmd_object_watch(const struct invocation *invocation)
{
    if (invocation->n_args == 1 && has_option(invocation, OPTION_prefix))
        return say_usage(invocation, "name either an object, or a prefix with --prefix");
    note_name_like_prefix(invocation);
    return watch_command_run(
        invocation, &(struct watch_request){
                        .subject = WATCH_OBJECTS,
                        .resource = invocation->n_args == 1 ? invocation->args[0] : nullptr,
                        .names_signers = has_option(invocation, OPTION_party),
                        .prefix = invocation->n_args == 1 || has_option(invocation, OPTION_prefix)
                                      ? parse_prefix(invocation)
                                      : ""});
}
