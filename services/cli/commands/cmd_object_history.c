#include "services/cli/watch/watch_command.h"

int cmd_object_history(const struct invocation *invocation)
{
    return watch_command_run(invocation,
                             &(struct watch_command){.subject = WATCH_OBJECTS,
                                                     .resource = invocation->args[0],
                                                     .from = "oldest",
                                                     .absence = "no record changes this object"});
}
