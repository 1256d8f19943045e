#include <stdio.h>

#include "services/cli/line/caller_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/caller_rights.h"

int cmd_gateway_revoke(const struct invocation *invocation)
{
    const char *name = invocation->args[0];
    struct command_error error = {0};
    struct caller_folder folder;

    if (caller_options_folder(invocation, &folder, &error) != APM_OK ||
        caller_rights_revoke(&folder, name, has_option(invocation, OPTION_release_leases),
                             &error) != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation))
        (void)printf("{\"revoked\": \"%s\"}\n", name);
    else
        (void)printf("%s is revoked; %s\n", name,
                     has_option(invocation, OPTION_release_leases)
                         ? "its leases have ended"
                         : "its leases go on until they expire");
    return 0;
}
