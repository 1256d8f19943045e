#include <stdio.h>

#include "services/cli/front/caller_report.h"
#include "services/cli/line/caller_options.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/caller_rotate.h"
#include "services/cli/ops/gateway/credential.h"

int cmd_gateway_rotate(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file;
    char token[CALLER_TOKEN_BYTES];
    uint64_t overlap_ms = 0;
    struct option_values claims;
    const struct credential_request request = caller_options_credential(invocation, &claims);

    if (parse_ms(invocation, OPTION_overlap, &overlap_ms, &error) != APM_OK ||
        caller_options_folder(invocation, &folder, &error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &file, &error) != APM_OK)
        return say_error(invocation, &error);

    const char *old_kind = file.authorities.n > 0     ? "authority"
                           : file.has_certificate     ? "certificate"
                           : file.oidc.issuer[0] != 0 ? "issuer with its claims"
                                                      : "token";
    if (caller_rotate(&folder, (struct caller_rotation){&request, overlap_ms}, &file, token,
                      &error) != APM_OK)
        return say_error(invocation, &error);
    credential_report(invocation, &file, token);
    if (overlap_ms > 0 && !say_is_json(invocation))
        (void)fprintf(stderr, "apm2: note: the old %s works for another %s\n", old_kind,
                      invocation->option[OPTION_overlap]);
    return 0;
}
