#include <stdio.h>

#include "common/platform/keys/key_text.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/pure/event/rights.h"
#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/caller_rivals.h"
#include "services/cli/gateway/caller_scope.h"
#include "services/cli/gateway/credential.h"
#include "services/cli/gateway/issuer_options.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/submit/capability_payload.h"
#include "services/libapm2/apm2.h"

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

/* The file is tried first, so that a wrong path adds no caller. */
static enum apm_err check_voter(const struct invocation *invocation, struct command_error *error)
{
    const char *path = invocation->option[OPTION_voter];

    if (path == nullptr)
        return APM_OK;
    if (has_option(invocation, OPTION_all))
        return command_fail(error, APM_ERR_USAGE,
                            "a voter reads the requests of its policies; for all names, add a "
                            "second caller with --read-only --all");
    if (has_option(invocation, OPTION_login))
        return command_fail(error, APM_ERR_USAGE,
                            "give --voter or --login, not both: with a second key, a voter could "
                            "approve their own request");
    const enum apm_err err = new_file_write(path, span_of("", 0), 0644);
    if (err != APM_OK)
        return command_fail(error, APM_ERR_BAD_INPUT, "--voter: cannot create %s: %s", path,
                            err == APM_ERR_BUSY ? "it exists" : file_write_err_text(err));
    new_file_undo(path);
    return APM_OK;
}

static int write_voter(const struct caller_folder *folder, const char *name)
{
    const char *path = folder->invocation->option[OPTION_voter];
    struct command_error error = {0};
    char pem[PEM_SHORT_BYTES_MAX];
    struct apm2_key *pair = nullptr;
    struct key key;

    if (caller_folder_read_key(folder, name, &pair, &error) != APM_OK)
        return say_error(folder->invocation, &error);
    memcpy(key.b, apm2_key_public(pair), sizeof(key.b));
    apm2_key_close(&pair);
    const enum apm_err err =
        new_file_write(path, span_of(pem, key_text_write_public(&key, pem)), 0644);
    if (err != APM_OK)
        (void)command_fail(&error, err,
                           "cannot write %s: %s; `apm2 gateway list --json` has the key", path,
                           file_write_err_text(err));
    else if (!say_is_json(folder->invocation))
        (void)fprintf(stderr,
                      "apm2: note: list %s as an approver; this gateway can then vote as %s, so "
                      "give it fewer approvers than a policy needs\n",
                      path, name);
    return say_error(folder->invocation, &error);
}

/* Consumes `terms`. Returns the exit code. */
static int add(const struct caller_folder *folder, struct caller_file *file,
               struct grant_plan *plan, json_t *terms)
{
    const struct invocation *invocation = folder->invocation;

    if (has_option(invocation, OPTION_parent))
        (void)json_object_set_new(terms, "from", json_string(invocation->option[OPTION_parent]));
    if (file->oidc.issuer[0] != 0)
        file->added_ms = caller_rivals_next_ms(folder);
    caller_scope_fit(invocation, file, plan);
    file->grants = plan->grants;
    const int code = caller_folder_add(folder, file, terms);
    json_decref(terms);
    if (code != 0)
        return code;
    caller_scope_review(folder, file, plan);
    if (file->oidc.issuer[0] != 0)
        caller_rivals_note(folder, file->name);
    return 0;
}

int cmd_gateway_add(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file = {.is_voter = has_option(invocation, OPTION_voter),
                               .allows_login = has_option(invocation, OPTION_login)};
    struct grant_plan plan;
    char token[CALLER_TOKEN_BYTES];
    json_t *terms = nullptr;

    if (has_option(invocation, OPTION_read_only) && has_option(invocation, OPTION_right))
        return say_usage(invocation, "give --read-only or --right, not both");
    if (has_option(invocation, OPTION_all) && has_option(invocation, OPTION_prefix))
        return say_usage(invocation, "give --all or --prefix, not both");
    if (has_option(invocation, OPTION_login) &&
        (has_option(invocation, OPTION_etcd_read) || has_option(invocation, OPTION_etcd_write)))
        return say_usage(invocation, "a login's key would bypass --etcd-read and --etcd-write");
    if (read_scope(invocation, &file, &plan, &error) != APM_OK ||
        login_max_read(invocation, &file, &error) != APM_OK ||
        check_voter(invocation, &error) != APM_OK ||
        read_key_rights(invocation, &file, &error) != APM_OK ||
        caller_folder_find(invocation, &folder, &error) != APM_OK ||
        credential_new(invocation, &file, token, &error) != APM_OK ||
        credential_check_rule(&file, file.is_voter, &error) != APM_OK ||
        capability_terms(invocation, &terms, &error) != APM_OK)
        return say_error(invocation, &error);
    const int code = add(&folder, &file, &plan, terms);
    if (code == 0)
        credential_report(invocation, &file, token);
    return code == 0 && has_option(invocation, OPTION_voter) ? write_voter(&folder, file.name)
                                                             : code;
}
