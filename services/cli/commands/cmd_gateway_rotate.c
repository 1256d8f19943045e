#include <stdio.h>

#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/credential.h"

int cmd_gateway_rotate(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file;
    char token[CALLER_TOKEN_BYTES];

    if (caller_folder_find(invocation, &folder, &error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &file, &error) != APM_OK)
        return say_error(invocation, &error);
    bool had_certificate = file.has_certificate;
    if (credential_new(invocation, &file, token, &error) != APM_OK ||
        caller_folder_replace(&folder, &file, &error) != APM_OK)
        return say_error(invocation, &error);
    credential_report(invocation, &file, token);
    if (had_certificate && !file.has_certificate && !say_is_json(invocation))
        (void)fprintf(stderr,
                      "apm2: note: its certificate no longer works; to use one again: "
                      "apm2 gateway rotate %s --certificate FILE\n",
                      file.name);
    return 0;
}
