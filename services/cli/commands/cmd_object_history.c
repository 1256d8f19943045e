#include "services/cli/front/watch_command.h"

int cmd_object_history(const struct invocation *invocation)
{
    bool wants_records = has_option(invocation, OPTION_all);

    return watch_command_run(
        invocation,
        &(struct watch_request){.subject = wants_records ? WATCH_RECORDS : WATCH_OBJECTS,
                                .resource = invocation->args[0],
                                .from = "oldest",
                                .names_signers = !wants_records,
                                .absence = "no record is about this object"});
}
