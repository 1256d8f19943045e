/* Prolongs a caller: its key gets a new capability on the terms of the old one. */
#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "services/cli/cluster/reading.h"
#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/credential.h"
#include "services/cli/output/output_json.h"
#include "services/cli/submit/capability_payload.h"

/* A new reference to the capability's row. NULL: the cluster has none, or `error` is set. */
static json_t *find_capability(const struct invocation *invocation, const char *space,
                               const char *id, struct command_error *error)
{
    json_t *args = json_pack("{s:s, s:s}", "namespace", space, "id", id), *body = NULL, *row = NULL;
    const struct reading reading = {.invocation = invocation,
                                    .request = {"consensus", "capabilities", args}};

    if (read_quietly(reading, &body, error) == APM_OK)
        row = json_incref(json_array_get(json_object_get(body, "capabilities"), 0));
    json_decref(body);
    json_decref(args);
    return row;
}

/* Keeps those that a revocation still has to end, or whose leases it may have to release. */
static enum apm_err prune_former(const struct invocation *invocation, struct caller_file *file,
                                 struct command_error *error)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < file->n_former && error->err == APM_OK; i++) {
        json_t *row = find_capability(invocation, file->space, file->former[i], error);
        if (row != NULL && (strcmp(json_text(row, "state"), "live") == 0 ||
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

static enum apm_err add_subject(const struct caller_folder *folder, const char *name, json_t *grant,
                                struct command_error *error)
{
    struct apm2_key *key = NULL;

    if (caller_folder_read_key(folder, name, &key, error) != APM_OK)
        return error->err;
    (void)json_object_set_new(grant, "subject", json_of_hex(apm2_key_public(key), APM2_HASH_BYTES));
    apm2_key_close(&key);
    return APM_OK;
}

static void copy_unless_given(json_t *grant, const char *name, json_t *value)
{
    if (json_object_get(grant, name) == NULL &&
        (json_is_integer(value) || json_string_length(value) > 0))
        (void)json_object_set(grant, name, value);
}

static enum apm_err add_old_terms(const struct invocation *invocation,
                                  const struct caller_file *file, json_t *grant,
                                  struct command_error *error)
{
    json_t *old = find_capability(invocation, file->space, file->capability, error);

    for (const char *at = old != NULL ? json_text(old, "rights") : ""; *at != 0;
         at += strspn(at, " ")) {
        size_t size = strcspn(at, " ");
        (void)json_array_append_new(json_object_get(grant, "rights"), json_stringn(at, size));
        at += size;
    }
    if (file->prefix[0] != 0)
        (void)json_object_set_new(grant, "resource_prefix", json_string(file->prefix));
    if (has_option(invocation, OPTION_parent))
        (void)json_object_set_new(grant, "from", json_string(invocation->option[OPTION_parent]));
    copy_unless_given(grant, "from", json_object_get(old, "parent"));
    copy_unless_given(grant, "leases_max", json_object_get(old, "leases_max"));
    if (!has_option(invocation, OPTION_ttl) && json_u64(old, "expires_ms") != 0)
        copy_unless_given(grant, "expires_at_ms", json_object_get(old, "expires_ms"));
    copy_unless_given(grant, "actors_max", json_object_get(old, "actors_max"));
    /* The gateway's user can write the file, and must not gain rights by that. */
    bool is_same = old != NULL && strcmp(json_text(old, "resource_prefix"), file->prefix) == 0 &&
                   json_equal(json_object_get(old, "subject"), json_object_get(grant, "subject"));
    json_decref(old);
    if (error->err != APM_OK || is_same)
        return error->err;
    return command_fail(error, APM_ERR_NOT_FOUND,
                        "the cluster has no capability %s for this key and prefix any more; revoke "
                        "the caller, and add it again",
                        file->capability);
}

static void report(const struct invocation *invocation, const struct caller_file *file)
{
    json_t *json = credential_describe(file);

    if (say_is_json(invocation))
        output_json(json);
    else
        (void)printf("%s is renewed; its capability is now %s\n", file->name, file->capability);
    json_decref(json);
}

/* Validators charge the capability that took a lease or wrote an object, and those above it. */
static void note_fresh_quota(const struct caller_file *file)
{
    (void)fprintf(stderr,
                  "apm2: note: the leases and objects that %s has now do not count against the new "
                  "quota; only a quota of its --parent lasts through renewals\n",
                  file->name);
}

int cmd_gateway_renew(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file;
    json_t *grant = NULL;

    if (!has_option(invocation, OPTION_ttl) && !has_option(invocation, OPTION_leases_max))
        return say_usage(invocation,
                         "say for how long, as in --ttl 90d, or give a new --leases-max");
    if (caller_folder_find(invocation, &folder, &error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &file, &error) !=
            APM_OK ||
        capability_terms(invocation, &grant, &error) != APM_OK ||
        add_subject(&folder, file.name, grant, &error) != APM_OK ||
        add_old_terms(invocation, &file, grant, &error) != APM_OK ||
        prune_former(invocation, &file, &error) != APM_OK) {
        json_decref(grant);
        return say_error(invocation, &error);
    }
    const bool has_quota = json_u64(grant, "leases_max") != 0;
    int code = caller_folder_renew(&folder, &file, grant);
    if (code == 0)
        report(invocation, &file);
    if (code == 0 && has_quota && !say_is_json(invocation))
        note_fresh_quota(&file);
    return code;
}
