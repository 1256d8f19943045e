#include "services/cli/ops/gateway/caller_renew.h"

#include "common/platform/json/json_field.h"
#include "services/cli/ops/cluster/capability_row.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/consortium/forecast.h"
#include "services/cli/ops/gateway/caller_rights.h"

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
    *ret_row = capability_row(folder->target, file->space, grant->capability, error);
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

static void add_old_terms(const char *parent, json_t *old, json_t *grant)
{
    json_set(grant, "rights", json_words(json_text(old, "rights")));
    if (parent != nullptr)
        (void)json_object_set_new(grant, "from", json_string(parent));
    copy_unless_given(grant, "from", json_object_get(old, "parent"));
    copy_unless_given(grant, "subject", json_object_get(old, "subject"));
    copy_unless_given(grant, "resource_prefix", json_object_get(old, "resource_prefix"));
    copy_unless_given(grant, "leases_max", json_object_get(old, "leases_max"));
    if (json_u64(grant, "ttl_ms") == 0 && json_u64(old, "expires_ms") != 0)
        copy_unless_given(grant, "expires_at_ms", json_object_get(old, "expires_ms"));
    copy_unless_given(grant, "actors_max", json_object_get(old, "actors_max"));
}

/* One of a caller's grants: its place in the file, and its row in the cluster's answer. */
struct held_grant {
    uint32_t index;
    json_t *row;
};

static enum apm_err replace(const struct caller_folder *folder,
                            const struct caller_renewal *request, struct caller_file *file,
                            struct held_grant held, struct command_error *error)
{
    json_t *old = held.row;

    if (strcmp(json_text(old, "state"), "expired") == 0 &&
        json_u64(request->terms, "ttl_ms") == 0) {
        (void)command_reject(error, OUTCOME_CAPABILITY_EXPIRED, "%s has expired", file->name);
        command_hint(error, "repeat this with a new end, as in --ttl 90d");
        return error->err;
    }
    if (prune_former(folder->target, file, error) != APM_OK)
        return error->err;
    json_t *grant = json_deep_copy(request->terms);
    add_old_terms(request->parent, old, grant);
    const bool has_quota = json_u64(grant, "leases_max") != 0;
    if (caller_rights_replace(folder, file, held.index, grant, error) != APM_OK)
        return error->err;
    if (json_u64(old, "actors") > 0)
        tell_note("note: its %llu logins and other descendants have ended",
                  (unsigned long long)json_u64(old, "actors"));
    if (has_quota) /* validators charge the capability that took a lease or wrote an object */
        tell_note("note: the leases and objects that %s has now do not count against the new quota",
                  file->name);
    return APM_OK;
}

static enum apm_err amend(const struct caller_folder *folder, const struct caller_renewal *request,
                          const struct caller_file *file, const json_t *row,
                          struct command_error *error)
{
    json_t *body = read_answer(folder->target, "parameters",
                               json_pack("{s:s}", "namespace", file->space), error);

    if (body == nullptr)
        return error->err;
    const uint64_t block_cost_max = json_u64(json_object_get(body, "parameters"), "block_cost_max");
    json_decref(body);
    json_t *amendment = json_deep_copy(request->terms);
    (void)json_object_del(amendment, "rights");
    json_set(amendment, "capability_id", json_string(json_text(row, "id")));
    json_set_u64(
        amendment, "descendants_max",
        forecast_descendants_max(json_u64(row, "actors"), LOGINS_PAID_MIN, block_cost_max));
    return caller_rights_amend(folder, file, amendment, error);
}

enum apm_err caller_renew(const struct caller_folder *folder, const struct caller_renewal *request,
                          struct caller_file *file, uint32_t *ret_n_renewed,
                          struct command_error *ret_error)
{
    json_t *rows[CALLER_GRANTS_MAX] = {nullptr};
    struct command_error later = {0};
    enum apm_err err = APM_OK;

    *ret_n_renewed = 0;
    for (uint32_t i = 0; i < file->grants.n && err == APM_OK; i++)
        err = read_capability(folder, file, &file->grants.list[i], &rows[i], ret_error);
    for (uint32_t i = 0; i < file->grants.n; i++) {
        const bool can_amend = strcmp(json_text(rows[i], "state"), "live") == 0 &&
                               (request->parent == nullptr ||
                                strcmp(request->parent, json_text(rows[i], "parent")) == 0);
        if (err == APM_OK)
            err = can_amend
                      ? amend(folder, request, file, rows[i], ret_error)
                      : replace(folder, request, file, (struct held_grant){i, rows[i]}, ret_error);
        *ret_n_renewed += err == APM_OK;
        json_decref(rows[i]);
    }
    if (err == APM_OK && caller_rights_learn(folder, file, &later) != APM_OK)
        tell_warning("note: %s", later.message);
    return err;
}
