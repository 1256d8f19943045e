#include "services/cli/front/watch_command.h"

int cmd_lease_history(const struct invocation *invocation)
{
    return watch_command_run(
        invocation, &(struct watch_request){.subject = WATCH_RECORDS,
                                            .resource = invocation->args[0],
                                            .from = "oldest",
                                            .absence = "no record is about this resource"});
}
