#include "services/cli/ops/gateway/caller_rights.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/cluster/capability_row.h"
#include "services/cli/ops/gateway/grant_plan.h"
#include "services/cli/ops/submit/grantee.h"
#include "services/cli/ops/submit/key_rights.h"

struct submission {
    const char *type, *space;
    json_t *payload;    /* consumed */
    const char *caller; /* the name of a grant's subject; otherwise nullptr */
    enum rejection_topic topic;
    bool is_undecided; /* it has failed, but may still be applied */
};

static enum apm_err send_event(const struct caller_folder *folder,
                               const struct submitter *submitter,
                               const struct submission *submission, struct batches *batches,
                               struct command_error *error)
{
    struct grantee grantee;

    if (submission->caller == nullptr) {
        *batches = (struct batches){mem_new(1, sizeof(struct batch)), 1};
        return submit_events(submitter,
                             json_pack("[{s:s, s:s, s:O}]", "type", submission->type, "namespace",
                                       submission->space, "payload", submission->payload),
                             batches->list, error);
    }
    char *path = caller_path(folder->dir, submission->caller, CALLER_KEY);
    enum apm_err err = actor_key_read_all(path, nullptr, &grantee, error);
    if (err == APM_OK)
        err = grantee_submit(&grantee, &(struct grantor){submitter, .space = submission->space},
                             submission->payload, batches, error);
    sign_pair_wipe(&grantee.pair);
    free(path);
    return err;
}

static enum apm_err submit(const struct caller_folder *folder, struct submission *submission,
                           struct command_error *error)
{
    const struct rejection about = {.topic = submission->topic};
    struct submitter submitter;
    struct batches batches = {0};

    enum apm_err err =
        submitter_prepare(folder->target, (struct session_terms){}, &submitter, error);
    if (err == APM_OK)
        err = send_event(folder, &submitter, submission, &batches, error);
    json_decref(submission->payload);
    const struct batch *batch = batches.list;
    if (err == APM_OK &&
        !(strcmp(submission->type, "CapabilityRevoked") == 0 && key_rights_were_ended(batch))) {
        err = batch_explain(&submitter, submission->type, batch, about, error);
        submission->is_undecided = batch->state == BATCH_UNDECIDED && batch->sent_us != 0;
    }
    batches_release(&batches);
    return err;
}

static void advise_revoke(const char *text, const char *name)
{
    tell_note("%s", advice("note: %-s `apm2 gateway revoke %s`", text, name).text);
}

/* ---- adding ---- */

static struct joint_name find_member(const struct target *target, const char *space)
{
    struct submitter submitter;

    if (submitter_prepare(target, (struct session_terms){}, &submitter,
                          &(struct command_error){0}) != APM_OK)
        return (struct joint_name){""};
    const struct joint_name member =
        grantor_find_member(&(struct grantor){&submitter, .space = space}, nullptr);
    return member;
}

/* The id is new each time, because a revoked one stays taken for as long as it has leases. In a
 * joint namespace it is one that no other member can take first. */
static void draw_id(const struct joint_name *member, const char *name,
                    char ret_id[ID_BYTES_MAX + 1])
{
    if (joint_name_is_set(member))
        (void)snprintf(ret_id, ID_BYTES_MAX + 1, "@%s/gateway-%.13s-%08x", member->text, name,
                       randombytes_random());
    else
        (void)snprintf(ret_id, ID_BYTES_MAX + 1, "gateway-%s-%08x", name, randombytes_random());
}

static const char *grant_type(const json_t *payload)
{
    return json_object_get(payload, "from") != nullptr ? "CapabilityDelegated"
                                                       : "CapabilityGranted";
}

static json_t *payload_of(const struct caller_file *file, const struct caller_grant *grant,
                          const struct key *key, const json_t *terms)
{
    json_t *payload = json_deep_copy(terms), *rights = json_words(grant->rights);

    if (file->allows_login && strstr(grant->rights, GRANT_LOGIN_RIGHT) == nullptr)
        (void)json_array_append_new(rights, json_string(GRANT_LOGIN_RIGHT));
    json_set(payload, "rights", rights);
    json_set(payload, "capability_id", json_string(grant->capability));
    json_set(payload, "subject", json_of_hex(key->b, sizeof(key->b)));
    if (grant->prefix[0] != 0)
        json_set(payload, "resource_prefix", json_string(grant->prefix));
    return payload;
}

/* A caller gets all its prefixes or none. `index` is that of the one that has failed. */
static void undo_add(const struct caller_folder *folder, const struct caller_file *file,
                     uint32_t index, bool is_undecided)
{
    struct command_error error = {0};

    if (file->grants.n > 1)
        tell_note("note: this concerns the prefix \"%s\" with %s", file->grants.list[index].prefix,
                  file->grants.list[index].rights);
    if (is_undecided)
        advise_revoke("the caller is not in force; before you add it again, run", file->name);
    else if (index == 0)
        caller_folder_remove(folder, file->name);
    else if (caller_rights_revoke(folder, file->name, false, &error) != APM_OK)
        tell_warning("%s", error.message);
}

enum apm_err caller_rights_add(const struct caller_folder *folder, struct caller_file *file,
                               const json_t *terms, struct command_error *ret_error)
{
    const struct joint_name member = find_member(folder->target, file->space);
    struct key key = {{0}};

    for (uint32_t i = 0; i < file->grants.n; i++)
        draw_id(&member, file->name, file->grants.list[i].capability);
    if (caller_folder_create(folder, file, &key, ret_error) != APM_OK)
        return ret_error->err;
    for (uint32_t i = 0; i < file->grants.n; i++) {
        struct submission submission = {grant_type(terms), file->space,
                                        payload_of(file, &file->grants.list[i], &key, terms),
                                        .caller = file->name, .topic = ABOUT_NEW_CALLER};
        if (submit(folder, &submission, ret_error) != APM_OK) {
            undo_add(folder, file, i, submission.is_undecided);
            return ret_error->err;
        }
    }
    return caller_folder_turn_on(folder, file->name, ret_error);
}

enum apm_err caller_rights_learn(const struct caller_folder *folder, struct caller_file *file,
                                 struct command_error *ret_error)
{
    uint64_t first_end_ms = 0;
    bool has_news = false;

    for (uint32_t i = 0; i < file->grants.n && ret_error->err == APM_OK; i++) {
        struct caller_grant *grant = &file->grants.list[i];
        json_t *row = capability_row(folder->target, file->space, grant->capability, ret_error);
        const char *inherited = grant->prefix[0] == 0 ? json_text(row, "resource_prefix") : "";
        const uint64_t end_ms = json_u64(row, "expires_ms");
        if (row != nullptr && strcmp(inherited, grant->inherited_prefix) != 0) {
            (void)snprintf(grant->inherited_prefix, EVENT_RESOURCE_MAX + 1, "%s", inherited);
            has_news = true;
        }
        if (end_ms != 0 && (first_end_ms == 0 || end_ms < first_end_ms))
            first_end_ms = end_ms;
        json_decref(row);
    }
    if (ret_error->err != APM_OK)
        return ret_error->err;
    has_news |= file->ends_ms != first_end_ms;
    file->ends_ms = first_end_ms;
    return has_news ? caller_folder_replace(folder, file, ret_error) : APM_OK;
}

/* ---- renewing ---- */

static enum apm_err revoke_capability(const struct caller_folder *folder, const char *space,
                                      const char *id, bool releases_leases,
                                      struct command_error *error)
{
    struct submission submission = {
        "CapabilityRevoked", space, .payload = json_pack("{s:s}", "capability_id", id),
        .topic = releases_leases ? ABOUT_LEASES_RELEASE : ABOUT_REVOCATION};

    if (releases_leases)
        (void)json_object_set_new(submission.payload, "release_leases", json_integer(1));
    return submit(folder, &submission, error);
}

enum apm_err caller_rights_amend(const struct caller_folder *folder, const struct caller_file *file,
                                 json_t *amendment, struct command_error *ret_error)
{
    return submit(folder,
                  &(struct submission){"CapabilityAmended", file->space, .payload = amendment,
                                       .topic = ABOUT_AMENDMENT},
                  ret_error);
}

/* The new capability is listed in the file before it is granted, so that a revocation finds it
 * after any interruption. */
enum apm_err caller_rights_replace(const struct caller_folder *folder, struct caller_file *file,
                                   uint32_t index, json_t *grant, struct command_error *ret_error)
{
    const struct joint_name member = find_member(folder->target, file->space);
    struct submission submission = {grant_type(grant), file->space, grant, .caller = file->name,
                                    .topic = ABOUT_ANYTHING};
    struct caller_file before = *file;
    const char *old = before.grants.list[index].capability;
    char *fresh = file->grants.list[index].capability;

    draw_id(&member, file->name, fresh);
    memcpy(before.former[before.n_former++], fresh, ID_BYTES_MAX + 1);
    memcpy(file->former[file->n_former++], old, ID_BYTES_MAX + 1);
    if (caller_folder_replace(folder, &before, ret_error) != APM_OK) {
        json_decref(grant);
        return ret_error->err;
    }
    (void)json_object_set_new(grant, "capability_id", json_string(fresh));
    if (submit(folder, &submission, ret_error) != APM_OK ||
        caller_folder_replace(folder, file, ret_error) != APM_OK)
        return ret_error->err;
    return revoke_capability(folder, file->space, old, false, ret_error);
}

/* ---- revoking ---- */

/* The key's file is missing if adding the caller was interrupted before any grant. */
static enum apm_err end_other_rights(const struct caller_folder *folder,
                                     const struct caller_file *file, bool releases_leases,
                                     struct command_error *error)
{
    struct key_holdings holdings = {.releases_leases = releases_leases};
    struct submitter submitter;
    struct apm2_key *key = nullptr;

    if (!caller_folder_has(folder, file->name, CALLER_KEY))
        return APM_OK;
    if (caller_folder_read_key(folder, file->name, &key, error) != APM_OK)
        return error->err;
    memcpy(holdings.key.b, apm2_key_public(key), sizeof(holdings.key.b));
    apm2_key_close(&key);
    if (submitter_prepare(folder->target, (struct session_terms){}, &submitter, error) == APM_OK &&
        key_rights_find(&submitter, file->space, &holdings, error) == APM_OK)
        (void)key_rights_end(&submitter, &holdings, error);
    json_decref(holdings.revocable);
    return error->err;
}

enum apm_err caller_rights_revoke(const struct caller_folder *folder, const char *name,
                                  bool releases_leases, struct command_error *ret_error)
{
    struct caller_file file = {0};

    enum apm_err err = caller_folder_turn_off(folder, name, &file, ret_error);
    if (err != APM_OK)
        return err;
    for (uint32_t i = 0; i < file.grants.n && err == APM_OK; i++)
        err = revoke_capability(folder, file.space, file.grants.list[i].capability, releases_leases,
                                ret_error);
    for (uint32_t i = 0; i < file.n_former && err == APM_OK; i++)
        err = revoke_capability(folder, file.space, file.former[i], releases_leases, ret_error);
    if (err == APM_OK)
        err = end_other_rights(folder, &file, releases_leases, ret_error);
    if (err == APM_OK)
        caller_folder_remove(folder, name);
    else
        advise_revoke("the gateway refuses the caller now; to end all its rights, repeat", name);
    return err;
}
