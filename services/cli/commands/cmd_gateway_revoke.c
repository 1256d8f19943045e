#include <stdio.h>

#include "services/cli/gateway/caller_folder.h"
#include "services/cli/line/say.h"

int cmd_gateway_revoke(const struct invocation *invocation)
{
    const char *name = invocation->args[0];
    struct command_error error = {0};
    struct caller_folder folder;

    if (caller_folder_find(invocation, &folder, &error) != APM_OK)
        return say_error(invocation, &error);
    int code = caller_folder_revoke(&folder, name);
    if (code == 0 && say_is_json(invocation))
        (void)printf("{\"revoked\": \"%s\"}\n", name);
    else if (code == 0)
        (void)printf("%s is revoked; %s\n", name,
                     has_option(invocation, OPTION_release_leases)
                         ? "its leases have ended"
                         : "its leases go on until they expire");
    return code;
}
