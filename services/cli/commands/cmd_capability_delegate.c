#include "services/cli/front/grant_command.h"
#include "services/cli/line/say.h"

int cmd_capability_delegate(const struct invocation *invocation)
{
    if (!has_option(invocation, OPTION_parent))
        return say_usage(invocation, "--parent is needed: the capability it is delegated from");
    return grant_command(invocation);
}
