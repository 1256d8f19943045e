#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/credential.h"

int cmd_gateway_rotate(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file;
    char token[CALLER_TOKEN_BYTES];

    if (caller_folder_find(invocation, &folder, &error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &file, &error) !=
            APM_OK ||
        credential_new(invocation, &file, token, &error) != APM_OK ||
        caller_folder_replace(&folder, &file, &error) != APM_OK)
        return say_error(invocation, &error);
    credential_report(invocation, &file, token);
    return 0;
}
