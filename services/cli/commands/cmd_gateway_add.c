#include <stdio.h>

#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/credential.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/submit/capability_payload.h"

/* A key has to hold some right to be an actor that may read. No event needs this one. */
#define READ_ONLY_RIGHT "gateway/read"

static enum apm_err read_scope(const struct invocation *invocation, struct caller_file *file,
                               struct command_error *error)
{
    const char *name = invocation->args[0], *prefix = parse_prefix(invocation);
    const char *space = invocation->option[OPTION_namespace];

    if (caller_check_name(name, error) != APM_OK)
        return error->err;
    if (space != NULL && (space[0] == 0 || strlen(space) >= sizeof(file->space)))
        return command_fail(error, APM_ERR_USAGE, "--namespace: a name has 1 to %u bytes",
                            ID_BYTES_MAX);
    if (prefix != NULL && strlen(prefix) >= sizeof(file->prefix))
        return command_fail(error, APM_ERR_USAGE, "--prefix: at most %u bytes", EVENT_RESOURCE_MAX);
    (void)snprintf(file->name, sizeof(file->name), "%s", name);
    (void)snprintf(file->space, sizeof(file->space), "%s",
                   space != NULL ? space : NAMESPACE_KERNEL);
    if (prefix != NULL)
        (void)snprintf(file->prefix, sizeof(file->prefix), "%s", prefix);
    else
        (void)snprintf(file->prefix, sizeof(file->prefix), "%s/", name);
    return APM_OK;
}

static void add_defaults(const struct invocation *invocation, json_t *grant)
{
    if (has_option(invocation, OPTION_read_only))
        (void)json_object_set_new(grant, "rights", json_pack("[s]", READ_ONLY_RIGHT));
    else if (!has_option(invocation, OPTION_right))
        (void)json_object_set_new(grant, "rights", json_pack("[s, s]", "lease/*", "object/*"));
    if (has_option(invocation, OPTION_parent))
        (void)json_object_set_new(grant, "from", json_string(invocation->option[OPTION_parent]));
}

int cmd_gateway_add(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file = {0};
    char token[CALLER_TOKEN_BYTES];
    json_t *grant = NULL;

    if (has_option(invocation, OPTION_read_only) && has_option(invocation, OPTION_right))
        return say_usage(invocation, "give --read-only or --right, not both");
    if (read_scope(invocation, &file, &error) != APM_OK ||
        caller_folder_find(invocation, &folder, &error) != APM_OK ||
        credential_new(invocation, &file, token, &error) != APM_OK ||
        capability_terms(invocation, &grant, &error) != APM_OK)
        return say_error(invocation, &error);
    add_defaults(invocation, grant);
    int code = caller_folder_add(&folder, &file, grant);
    if (code == 0)
        credential_report(invocation, &file, token);
    return code;
}
