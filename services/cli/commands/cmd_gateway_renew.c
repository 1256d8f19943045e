#include <stdio.h>
#include <string.h>

#include "services/cli/front/capability_payload.h"
#include "services/cli/line/caller_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/caller_renew.h"
#include "services/cli/ops/gateway/credential.h"
#include "services/cli/output/output_json.h"

/* Returns the exit code. */
static int renew(const struct invocation *invocation, const struct caller_folder *folder,
                 struct caller_file *file)
{
    const struct caller_grants before = file->grants;
    struct command_error error = {0};
    json_t *terms = nullptr;
    uint32_t n = 0;

    if (capability_terms(invocation, &terms, &error) == APM_OK)
        error.err =
            caller_renew(folder, &(struct caller_renewal){terms, invocation->option[OPTION_parent]},
                         file, &n, &error);
    json_decref(terms);
    for (uint32_t i = 0; i < n && !say_is_json(invocation); i++) {
        const char *id = file->grants.list[i].capability;
        (void)printf("%s is renewed; its capability is %s %s\n", file->name,
                     strcmp(id, before.list[i].capability) == 0 ? "still" : "now", id);
    }
    return say_error(invocation, &error);
}

/* This needs no cluster. Returns the exit code. */
static int keep_login_max(const struct invocation *invocation, const struct caller_folder *folder,
                          const struct caller_file *file)
{
    struct command_error error = {0};

    if (caller_folder_replace(folder, file, &error) != APM_OK || say_is_json(invocation))
        return say_error(invocation, &error);
    if (file->login_max_ms == 0)
        (void)printf("%s no longer extends its logins\n", file->name);
    else
        (void)printf("%s extends its logins up to %s\n", file->name,
                     invocation->option[OPTION_login_max]);
    return 0;
}

int cmd_gateway_renew(const struct invocation *invocation)
{
    const bool has_terms =
        has_option(invocation, OPTION_ttl) || has_option(invocation, OPTION_leases_max);
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file;

    if (!has_terms &&
        (!has_option(invocation, OPTION_login_max) || has_option(invocation, OPTION_parent)))
        return say_usage(invocation,
                         "say for how long, as in --ttl 90d, or give a new --leases-max");
    if (caller_options_folder(invocation, &folder, &error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &file, &error) !=
            APM_OK ||
        login_max_read(invocation, &file, &error) != APM_OK)
        return say_error(invocation, &error);
    int code = has_terms ? renew(invocation, &folder, &file) : 0;
    if (code == 0 && has_option(invocation, OPTION_login_max))
        code = keep_login_max(invocation, &folder, &file);
    if (code == 0 && say_is_json(invocation)) {
        json_t *json = credential_describe(&file);
        output_json(json);
        json_decref(json);
    }
    return code;
}
