#include <stdio.h>

#include "common/pure/event/rights.h"
#include "services/cli/front/caller_report.h"
#include "services/cli/front/capability_payload.h"
#include "services/cli/line/caller_options.h"
#include "services/cli/line/grant_options.h"
#include "services/cli/ops/gateway/caller_add.h"
#include "services/cli/ops/gateway/caller_folder.h"

static enum apm_err read_scope(const struct invocation *invocation, struct caller_file *file,
                               struct grant_plan *ret_plan, struct command_error *error)
{
    const char *name = invocation->args[0], *space = invocation->target.space;
    const bool only_votes = file->is_voter && !has_option(invocation, OPTION_right);
    char own_prefix[CALLER_NAME_MAX + 2];
    const char *usual_prefix = only_votes ? CALLER_VOTER_PREFIX : own_prefix;
    /* Each policy grants a voter the right to vote, and with it to read its requests. */
    const struct grant_defaults defaults = {has_option(invocation, OPTION_all) ? "" : usual_prefix,
                                            only_votes || has_option(invocation, OPTION_read_only)
                                                ? RIGHT_TO_READ
                                                : "lease/* object/*"};

    if (caller_check_name(name, error) != APM_OK)
        return error->err;
    if (space != nullptr && (space[0] == 0 || strlen(space) >= sizeof(file->space)))
        return command_fail(error, APM_ERR_USAGE, "--namespace: a name has 1 to %u bytes",
                            ID_BYTES_MAX);
    (void)snprintf(file->name, sizeof(file->name), "%s", name);
    (void)snprintf(file->space, sizeof(file->space), "%s",
                   space != nullptr ? space : NAMESPACE_KERNEL);
    (void)snprintf(own_prefix, sizeof(own_prefix), "%s/", name);
    if (grant_plan_read(invocation, &defaults, ret_plan, error) != APM_OK)
        return error->err;
    file->grants = ret_plan->grants;
    return APM_OK;
}

static enum apm_err read_key_rights(const struct invocation *invocation, struct caller_file *file,
                                    struct command_error *error)
{
    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        const bool may_write = invocation->repeats[i].option == OPTION_etcd_write;
        if ((may_write || invocation->repeats[i].option == OPTION_etcd_read) &&
            !caller_file_add_key_right(file, invocation->repeats[i].value, may_write))
            return command_fail(error, APM_ERR_USAGE,
                                "--etcd-read and --etcd-write: give at most %u prefixes, each in "
                                "UTF-8 and of at most %u bytes",
                                KEY_RIGHTS_MAX, KEY_RIGHT_BYTES_MAX);
    }
    if (file->key_rights.n > 0 &&
        (!(has_option(invocation, OPTION_prefix) || has_option(invocation, OPTION_all)) ||
         file->grants.n > 1))
        return command_fail(error, APM_ERR_USAGE,
                            "--etcd-read and --etcd-write need one --prefix, which is the same for "
                            "all callers that share the keys");
    if (has_option(invocation, OPTION_etcd_write) && has_option(invocation, OPTION_read_only))
        return command_fail(error, APM_ERR_USAGE, "give --read-only or --etcd-write, not both");
    return APM_OK;
}

static enum apm_err check_voter(const struct invocation *invocation, struct command_error *error)
{
    if (!has_option(invocation, OPTION_voter))
        return APM_OK;
    if (has_option(invocation, OPTION_all))
        return command_fail(error, APM_ERR_USAGE,
                            "a voter reads the requests of its policies; for all names, add a "
                            "second caller with --read-only --all");
    if (has_option(invocation, OPTION_login))
        return command_fail(error, APM_ERR_USAGE,
                            "give --voter or --login, not both: with a second key, a voter could "
                            "approve their own request");
    return APM_OK;
}

int cmd_gateway_add(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file = {.is_voter = has_option(invocation, OPTION_voter),
                               .allows_login = has_option(invocation, OPTION_login)};
    struct option_values claims;
    struct caller_add_request request = {.has_prefix = has_option(invocation, OPTION_prefix),
                                         .parent = invocation->option[OPTION_parent],
                                         .credential =
                                             caller_options_credential(invocation, &claims),
                                         .voter_file = invocation->option[OPTION_voter]};
    char token[CALLER_TOKEN_BYTES];

    if (has_option(invocation, OPTION_read_only) && has_option(invocation, OPTION_right))
        return say_usage(invocation, "give --read-only or --right, not both");
    if (has_option(invocation, OPTION_all) && has_option(invocation, OPTION_prefix))
        return say_usage(invocation, "give --all or --prefix, not both");
    if (has_option(invocation, OPTION_login) &&
        (has_option(invocation, OPTION_etcd_read) || has_option(invocation, OPTION_etcd_write)))
        return say_usage(invocation, "a login's key would bypass --etcd-read and --etcd-write");
    if (read_scope(invocation, &file, &request.plan, &error) != APM_OK ||
        login_max_read(invocation, &file, &error) != APM_OK ||
        check_voter(invocation, &error) != APM_OK ||
        read_key_rights(invocation, &file, &error) != APM_OK ||
        caller_options_folder(invocation, &folder, &error) != APM_OK ||

        capability_terms(invocation, &request.terms, &error) != APM_OK)
        return say_error(invocation, &error);
    if (caller_add(&folder, &request, &file, token, &error) == APM_OK) {
        credential_report(invocation, &file, token);
        if (request.voter_file != nullptr)
            error.err = caller_add_voter_file(&folder, file.name, request.voter_file, &error);
    }
    json_decref(request.terms);
    return say_error(invocation, &error);
}
