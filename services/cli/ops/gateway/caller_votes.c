#include "services/cli/ops/gateway/caller_votes.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/ops/approval/policy_voters.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/submit/actor_key.h"

constexpr unsigned PATIENCE_MS = 2000;

/* {"name", "namespace"} of each caller in force, by key. */
static json_t *read_callers(const struct caller_folder *folder)
{
    json_t *callers = json_object();
    DIR *dir = opendir(folder->dir);
    char name[CALLER_NAME_MAX + 1], hex[ACTOR_KEY_TEXT];

    while (dir != nullptr && caller_next_name(dir, CALLER_IN_FORCE, name)) {
        struct command_error ignored = {0};
        struct apm2_key *key = nullptr;
        struct caller_file file;
        if (caller_folder_read(folder, name, CALLER_IN_FORCE, &file, &ignored) != APM_OK ||
            caller_folder_read_key(folder, name, &key, &ignored) != APM_OK)
            continue;
        hex_encode(apm2_key_public(key), sizeof(struct key), hex);
        apm2_key_close(&key);
        (void)json_object_set_new(callers, hex,
                                  json_pack("{s:s, s:s}", "name", name, "namespace", file.space));
    }
    if (dir != nullptr)
        (void)closedir(dir);
    return callers;
}

/* Those of the callers' namespaces. They are read with the callers' keys, because a gateway's host
 * may have no other. */
static json_t *read_policies(const struct caller_folder *folder, json_t *callers)
{
    json_t *policies = json_array(), *done = json_object();
    enum apm_err err = APM_OK;

    for (void *at = json_object_iter(callers);
         at != nullptr && (err == APM_OK || err == APM_ERR_DENIED);
         at = json_object_iter_next(callers, at)) {
        const json_t *caller = json_object_iter_value(at);
        const char *space = json_text(caller, "namespace");
        if (json_object_get(done, space) != nullptr)
            continue;
        char *path = caller_path(folder->dir, json_text(caller, "name"), CALLER_KEY);
        const struct target as_caller = {.cluster = folder->target->cluster,
                                         .key = path,
                                         .space = space,
                                         .has_timeout = true,
                                         .timeout_ms = PATIENCE_MS,
                                         .is_quiet = true};
        json_t *body = nullptr;
        err = approval_read(&as_caller, (struct apm2_approval_task){.verb = APM2_APPROVAL_POLICIES},
                            &body, &(struct command_error){0});
        (void)json_array_extend(policies, json_object_get(body, "policies"));
        (void)json_object_set_new(done, space, body);
        free(path);
    }
    json_decref(done);
    return policies;
}

/* The policy's voters whose keys the callers have, as a new array. */
static json_t *voters_among(const json_t *policy, const json_t *callers)
{
    const json_t *voters = json_object_get(policy, "voters");
    json_t *found = json_array();

    for (size_t i = 0; i < json_array_size(voters) && !json_flag(policy, "retired"); i++) {
        json_t *voter = json_array_get(voters, i);
        if (!json_flag(voter, "revoked") &&
            json_object_get(callers, policy_current_key(voter)) != nullptr)
            (void)json_array_append(found, voter);
    }
    return found;
}

/* nullptr: the callers do not suffice. */
static json_t *describe_power(const json_t *policy, const json_t *callers, const char *who)
{
    json_t *voters = voters_among(policy, callers), *sentence = nullptr;
    struct buf names;

    buf_init(&names, 4 * KIB);
    for (size_t i = 0; i < json_array_size(voters); i++)
        buf_printf(
            &names, "%s%s", i > 0 ? ", " : "",
            json_text(json_object_get(callers, policy_current_key(json_array_get(voters, i))),
                      "name"));
    if (json_array_size(voters) > 0 && policy_count_groups(voters) >= json_u64(policy, "need"))
        sentence = json_sprintf(
            "%s can approve alone under the policy %s in %s, with the keys of %s", who,
            json_text(policy, "policy"), json_text(policy, "namespace"), buf_str(&names));
    buf_release(&names);
    json_decref(voters);
    return sentence;
}

json_t *caller_votes_survey(const struct caller_folder *folder)
{
    json_t *callers = read_callers(folder), *policies = read_policies(folder, callers);
    json_t *sentences = json_array();

    for (size_t i = 0; i < json_array_size(policies); i++)
        (void)json_array_append_new(
            sentences, describe_power(json_array_get(policies, i), callers, "one gateway"));
    json_decref(policies);
    json_decref(callers);
    return sentences;
}

json_t *caller_votes_approvers(const struct caller_folder *folder)
{
    json_t *callers = read_callers(folder), *policies = read_policies(folder, callers);
    json_t *names = json_object();

    for (size_t i = 0; i < json_array_size(policies); i++) {
        json_t *voters = voters_among(json_array_get(policies, i), callers);
        for (size_t j = 0; j < json_array_size(voters); j++) {
            const char *key = policy_current_key(json_array_get(voters, j));
            json_set(names, json_text(json_object_get(callers, key), "name"), json_true());
        }
        json_decref(voters);
    }
    json_decref(policies);
    json_decref(callers);
    return names;
}

/* Consumes the sentence, which may be nullptr. */
static void warn(json_t *sentence)
{
    if (sentence == nullptr)
        return;

    tell_warning("warning: %s; " CALLER_VOTES_ADVICE "", json_string_value(sentence));
    json_decref(sentence);
}

void caller_votes_warn(const struct caller_folder *folder)
{
    json_t *sentences = caller_votes_survey(folder);

    for (size_t i = 0; i < json_array_size(sentences); i++)
        warn(json_incref(json_array_get(sentences, i)));
    json_decref(sentences);
}

/* The cluster does not know which gateway has which of them. */
static json_t *read_foreign_callers(const struct target *target, const char *space,
                                    const json_t *local)
{
    json_t *callers = json_object();
    struct target briefly = *target;

    target_set_timeout(&briefly, PATIENCE_MS);
    briefly.is_quiet = true;
    json_t *rows =
        read_rows(&briefly, "capabilities", json_pack("{s:s}", "namespace", space), nullptr);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *id = json_text(row, "id"), *key = json_text(row, "subject");
        if (caller_id_is_drawn(id) && strcmp(json_text(row, "state"), "live") == 0 &&
            json_object_get(local, key) == nullptr)
            (void)json_object_set_new(callers, key, json_pack("{s:s}", "name", id));
    }
    json_decref(rows);
    return callers;
}

void caller_votes_warn_of_policy(const struct target *target, const json_t *policy)
{
    struct caller_folder folder;

    if (json_object_get(policy, "voters") == nullptr)
        return;
    const bool has_folder =
        caller_folder_find(target, nullptr, &folder, &(struct command_error){0}) == APM_OK;
    json_t *local = has_folder ? read_callers(&folder) : nullptr;
    json_t *foreign = read_foreign_callers(target, json_text(policy, "namespace"), local);
    warn(describe_power(policy, local, "one gateway"));
    warn(describe_power(policy, foreign, "if these callers share a gateway, it"));
    json_decref(foreign);
    json_decref(local);
}
