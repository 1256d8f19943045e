/* Prolongs a caller by amending its capabilities. Where that is not possible, its key gets a new
 * capability on the terms of the old one. */
#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/capability_row.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/consortium/forecast.h"
#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/credential.h"
#include "services/cli/gateway/issuer_options.h"
#include "services/cli/output/output_json.h"
#include "services/cli/submit/capability_payload.h"

/* The logins that an amendment pays for at least, because an earlier end narrows them. */
constexpr unsigned LOGINS_PAID_MIN = 256;

/* Keeps those that a revocation still has to end, or whose leases it may have to release. */
static enum apm_err prune_former(const struct target *target, struct caller_file *file,
                                 struct command_error *error)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < file->n_former && error->err == APM_OK; i++) {
        json_t *row = capability_row(target, file->space, file->former[i], error);
        if (row != nullptr && (strcmp(json_text(row, "state"), "live") == 0 ||
                               json_integer_value(json_object_get(row, "leases")) > 0))
            memmove(file->former[n++], file->former[i], sizeof(file->former[i]));
        json_decref(row);
    }
    file->n_former = n;
    if (error->err == APM_OK && n == CALLER_FORMER_MAX)
        return command_fail(error, APM_ERR_REJECTED,
                            "leases of %u earlier renewals are still held; restart the program "
                            "that holds the oldest, or release it",
                            CALLER_FORMER_MAX);
    return error->err;
}

/* The gateway's user can write the file, and must not gain rights by that. So the capability has to
 * be that of the caller's key, within the caller's prefix. `ret_row` is a new reference. */
static enum apm_err read_capability(const struct caller_folder *folder,
                                    const struct caller_file *file,
                                    const struct caller_grant *grant, json_t **ret_row,
                                    struct command_error *error)
{
    struct apm2_key *key = nullptr;
    struct key subject;

    if (caller_folder_read_key(folder, file->name, &key, error) != APM_OK)
        return error->err;
    *ret_row = capability_row(&folder->invocation->target, file->space, grant->capability, error);
    const bool is_same = json_field_hex(*ret_row, "subject", sizeof(subject), subject.b) &&
                         memcmp(subject.b, apm2_key_public(key), sizeof(subject)) == 0 &&
                         prefix_covers(grant->prefix, json_text(*ret_row, "resource_prefix"));
    apm2_key_close(&key);
    if (error->err != APM_OK || is_same)
        return error->err;
    (void)command_fail(error, APM_ERR_NOT_FOUND,
                       "the cluster has no capability %s for this key and prefix any more; revoke "
                       "the caller, and add it again",
                       grant->capability);
    if (*ret_row == nullptr)
        command_hint(error, "if the namespace limits reads by prefix, it may only be hidden: first "
                            "try the --key that added the caller");
    return error->err;
}

static void copy_unless_given(json_t *grant, const char *name, json_t *value)
{
    if (json_object_get(grant, name) == nullptr &&
        (json_is_integer(value) || json_string_length(value) > 0))
        (void)json_object_set(grant, name, value);
}

static void add_old_terms(const struct invocation *invocation, json_t *old, json_t *grant)
{
    json_set(grant, "rights", json_words(json_text(old, "rights")));
    if (has_option(invocation, OPTION_parent))
        (void)json_object_set_new(grant, "from", json_string(invocation->option[OPTION_parent]));
    copy_unless_given(grant, "from", json_object_get(old, "parent"));
    copy_unless_given(grant, "subject", json_object_get(old, "subject"));
    copy_unless_given(grant, "resource_prefix", json_object_get(old, "resource_prefix"));
    copy_unless_given(grant, "leases_max", json_object_get(old, "leases_max"));
    if (!has_option(invocation, OPTION_ttl) && json_u64(old, "expires_ms") != 0)
        copy_unless_given(grant, "expires_at_ms", json_object_get(old, "expires_ms"));
    copy_unless_given(grant, "actors_max", json_object_get(old, "actors_max"));
}

/* Returns the exit code. */
static int replace(const struct caller_folder *folder, struct caller_file *file, uint32_t index,
                   json_t *old)
{
    const struct invocation *invocation = folder->invocation;
    struct command_error error = {0};
    json_t *grant = nullptr;

    if (capability_terms(invocation, &grant, &error) != APM_OK ||
        prune_former(&invocation->target, file, &error) != APM_OK) {
        json_decref(grant);
        return say_error(invocation, &error);
    }
    add_old_terms(invocation, old, grant);
    const bool has_quota = json_u64(grant, "leases_max") != 0;
    const int code = caller_folder_renew(folder, file, index, grant);
    if (code != 0 || say_is_json(invocation))
        return code;
    (void)printf("%s is renewed; its capability is now %s\n", file->name,
                 file->grants.list[index].capability);
    if (json_u64(old, "actors") > 0)
        (void)fprintf(stderr, "apm2: note: its %llu logins and other descendants have ended\n",
                      (unsigned long long)json_u64(old, "actors"));
    if (has_quota) /* validators charge the capability that took a lease or wrote an object */
        (void)fprintf(stderr,
                      "apm2: note: the leases and objects that %s has now do not count against the "
                      "new quota\n",
                      file->name);
    return 0;
}

/* Returns the exit code. */
static int amend(const struct caller_folder *folder, const struct caller_file *file,
                 const json_t *row, const json_t *parameters)
{
    struct command_error error = {0};
    const char *id = json_text(row, "id");
    json_t *amendment = nullptr;

    if (capability_amendment(folder->invocation, id, &amendment, &error) != APM_OK)
        return say_error(folder->invocation, &error);
    json_set_u64(amendment, "descendants_max",
                 forecast_descendants_max(json_u64(row, "actors"), LOGINS_PAID_MIN,
                                          json_u64(parameters, "block_cost_max")));
    const int code = caller_folder_amend(folder, file, amendment);
    if (code == 0 && !say_is_json(folder->invocation))
        (void)printf("%s is renewed; its capability is still %s\n", file->name, id);
    return code;
}

static int refuse_expired(const struct invocation *invocation, const char *name)
{
    struct command_error error = {0};

    (void)command_reject(&error, OUTCOME_CAPABILITY_EXPIRED, "%s has expired", name);
    command_hint(&error, "repeat this with a new end, as in --ttl 90d");
    return say_error(invocation, &error);
}

static int renew(const struct caller_folder *folder, struct caller_file *file, uint32_t index,
                 json_t *row)
{
    const struct invocation *invocation = folder->invocation;
    const char *parent = invocation->option[OPTION_parent];
    json_t *args = json_pack("{s:s}", "namespace", file->space), *body = nullptr;
    const struct reading reading = {.target = &invocation->target,
                                    .request = {nullptr, "parameters", args}};
    struct command_error error = {0};
    const enum apm_err err = read_quietly(reading, &body, &error);
    const json_t *parameters = json_object_get(body, "parameters");
    int code;

    if (err != APM_OK)
        code = say_error(invocation, &error);
    else if (text_eq(json_text(row, "state"), "live") &&
             (parent == nullptr || text_eq(parent, json_text(row, "parent"))))
        code = amend(folder, file, row, parameters);
    else if (text_eq(json_text(row, "state"), "expired") && !has_option(invocation, OPTION_ttl))
        code = refuse_expired(invocation, file->name);
    else
        code = replace(folder, file, index, row);
    json_decref(body);
    json_decref(args);
    return code;
}

/* Nothing changes unless all capabilities are found. Returns the exit code. */
static int renew_all(const struct caller_folder *folder, struct caller_file *file)
{
    json_t *rows[CALLER_GRANTS_MAX] = {nullptr};
    struct command_error error = {0};

    for (uint32_t i = 0; i < file->grants.n && error.err == APM_OK; i++)
        (void)read_capability(folder, file, &file->grants.list[i], &rows[i], &error);
    int code = say_error(folder->invocation, &error);
    for (uint32_t i = 0; i < file->grants.n; i++) {
        code = code != 0 ? code : renew(folder, file, i, rows[i]);
        json_decref(rows[i]);
    }
    if (code == 0 && caller_folder_learn(folder, file, &error) != APM_OK)
        (void)fprintf(stderr, "apm2: note: %s\n", error.message);
    return code;
}

/* This needs no cluster. Returns the exit code. */
static int keep_login_max(const struct caller_folder *folder, const struct caller_file *file)
{
    struct command_error error = {0};

    if (caller_folder_replace(folder, file, &error) != APM_OK || say_is_json(folder->invocation))
        return say_error(folder->invocation, &error);
    if (file->login_max_ms == 0)
        (void)printf("%s no longer extends its logins\n", file->name);
    else
        (void)printf("%s extends its logins up to %s\n", file->name,
                     folder->invocation->option[OPTION_login_max]);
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
    if (caller_folder_find(invocation, &folder, &error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &file, &error) !=
            APM_OK ||
        login_max_read(invocation, &file, &error) != APM_OK)
        return say_error(invocation, &error);
    int code = has_terms ? renew_all(&folder, &file) : 0;
    if (code == 0 && has_option(invocation, OPTION_login_max))
        code = keep_login_max(&folder, &file);
    if (code == 0 && say_is_json(invocation)) {
        json_t *json = credential_describe(&file);
        output_json(json);
        json_decref(json);
    }
    return code;
}
