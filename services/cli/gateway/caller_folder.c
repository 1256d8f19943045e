#include "services/cli/gateway/caller_folder.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/conf/conf.h"
#include "common/platform/conf/conf_value.h"
#include "common/platform/json/json_field.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"
#include "services/cli/gateway/grant_plan.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/capability_row.h"
#include "services/cli/ops/cluster/programs.h"
#include "services/cli/ops/dev/dev_gateway.h"
#include "services/cli/ops/submit/grantee.h"
#include "services/cli/ops/submit/key_rights.h"
#include "services/cli/ops/submit/submit_input.h"
#include "services/cli/submit/event_command.h"
#include "services/cli/ops/submit/submitter.h"

/* ---- the folder ---- */

static enum apm_err find_on_host(struct caller_folder *folder, struct command_error *error)
{
    const struct conf_sources sources = {
        .file = access(GATEWAY_HOST_CONFIG, F_OK) == 0 ? GATEWAY_HOST_CONFIG : nullptr,
        .environment = environ};
    struct conf *conf = nullptr;
    struct buf message;

    buf_init(&message, 4096);
    enum apm_err err = conf_read(&sources, &conf, &message);
    if (err != APM_OK)
        (void)command_fail(error, err, "%s", buf_str(&message));
    else if (!span_to_text(span_of_text(conf_str(conf, SETTING_gateway_callers)), folder->dir,
                           CLUSTER_PATH_MAX))
        err = command_fail(error, APM_ERR_CONFIG, "gateway_callers: give a path of 1 to %u bytes",
                           CLUSTER_PATH_MAX - 1);
    conf_destroy(&conf);
    buf_release(&message);
    return err == APM_OK ? programs_check_path(folder->dir, error) : err;
}

enum apm_err caller_folder_find(const struct invocation *invocation,
                                struct caller_folder *ret_folder, struct command_error *ret_error)
{
    const char *given = invocation->option[OPTION_callers];
    struct cluster cluster;

    *ret_folder = (struct caller_folder){.invocation = invocation};
    if (given != nullptr && (given[0] == 0 || strlen(given) >= CLUSTER_PATH_MAX))
        return command_fail(ret_error, APM_ERR_USAGE, "--callers: give a path of 1 to %u bytes",
                            CLUSTER_PATH_MAX - 1);
    if (given != nullptr) {
        (void)snprintf(ret_folder->dir, sizeof(ret_folder->dir), "%s", given);
        return APM_OK;
    }
    enum apm_err err = cluster_open(&invocation->target, &cluster, ret_error);
    if (err != APM_OK && invocation->target.cluster != nullptr)
        return err;
    *ret_error = (struct command_error){0};
    if (err != APM_OK || cluster.dir[0] == 0)
        return find_on_host(ret_folder, ret_error);
    (void)snprintf(ret_folder->dir, sizeof(ret_folder->dir), "%s/" DEV_CALLERS, cluster.dir);
    return APM_OK;
}

/* ---- its files ---- */

static enum apm_err fail_file(const struct caller_folder *folder, enum apm_err err,
                              struct command_error *error)
{
    (void)command_fail(error, err, "cannot use the folder %s: %s", folder->dir, apm_err_text(err));
    command_hint(error, "run this as root or as the gateway's user, or name another folder with "
                        "--callers");
    return err;
}

enum apm_err caller_check_name(const char *name, struct command_error *ret_error)
{
    if (caller_name_is_valid(name))
        return APM_OK;
    return command_fail(ret_error, APM_ERR_USAGE,
                        "a caller's name has 1 to %u letters, digits, - and _, and begins with a "
                        "letter or a digit",
                        CALLER_NAME_MAX);
}

bool caller_folder_has(const struct caller_folder *folder, const char *name, const char *ending)
{
    char *path = caller_path(folder->dir, name, ending);
    bool exists = access(path, F_OK) == 0;

    free(path);
    return exists;
}

enum apm_err caller_folder_read(const struct caller_folder *folder, const char *name,
                                const char *ending, struct caller_file *ret_file,
                                struct command_error *ret_error)
{
    struct error_detail detail = {""};

    if (caller_check_name(name, ret_error) != APM_OK)
        return ret_error->err;
    char *path = caller_path(folder->dir, name, ending);
    enum apm_err err = caller_file_read(path, name, ret_file, &detail);
    free(path);
    if (err == APM_ERR_DENIED)
        return fail_file(folder, err, ret_error);
    if (err == APM_ERR_NOT_FOUND) {
        (void)command_fail(ret_error, err, "no caller \"%s\" in %s", name, folder->dir);
        command_hint(ret_error, "apm2 gateway list");
    } else if (err != APM_OK) {
        (void)command_fail(ret_error, err, "%s", detail.text);
        command_hint(ret_error, "correct the file; or delete it and the key beside it, and use "
                                "`apm2 capability revoke`");
    }
    return err;
}

enum apm_err caller_folder_read_key(const struct caller_folder *folder, const char *name,
                                    struct apm2_key **ret_key, struct command_error *ret_error)
{
    char *path = caller_path(folder->dir, name, CALLER_KEY);
    struct apm2_error_detail why;
    bool is_read = apm2_key_read(path, ret_key, &why);

    free(path);
    return is_read ? APM_OK : command_fail_detail(ret_error, &why);
}

static bool shares_credential(const struct caller_file *file, const struct caller_file *other)
{
    const uint32_t n = file->authorities.n;

    if (file->oidc.issuer[0] != 0) /* a token can say which caller it means */
        return false;
    for (uint32_t i = 0; i < (n > 0 ? n : 1); i++) {
        const struct caller_credential credential = {
            file->has_certificate, n > 0 ? file->authorities.ids[i] : file->credential};
        if (caller_file_accepts_until(other, &credential) > clock_wall_ms())
            return true;
    }
    return false;
}

/* Beside the other callers. */
static enum apm_err check_room(const struct caller_folder *folder, const struct caller_file *file,
                               struct command_error *error)
{
    DIR *dir = opendir(folder->dir);
    char name[CALLER_NAME_MAX + 1];
    struct command_error ignored = {0};
    struct caller_file other;
    enum apm_err err = APM_OK;

    if (dir == nullptr)
        return fail_file(folder, file_err(errno), error);
    for (uint32_t n = 1; err == APM_OK && caller_next_name(dir, CALLER_IN_FORCE, name);) {
        if (strcmp(name, file->name) == 0)
            continue;
        if (n++ == CALLERS_MAX)
            err = command_fail(error, APM_ERR_REJECTED,
                               "a gateway has %u callers at most: revoke one, or run another "
                               "gateway with a folder of its own",
                               CALLERS_MAX);
        else if (caller_folder_read(folder, name, CALLER_IN_FORCE, &other, &ignored) == APM_OK &&
                 shares_credential(file, &other))
            err = command_fail(error, APM_ERR_REJECTED,
                               "the caller %s has this %s; each needs its own", name,
                               file->authorities.n > 0 ? "authority and name" : "certificate");
    }
    (void)closedir(dir);
    return err;
}

static enum apm_err write_file(const struct caller_folder *folder, const struct caller_file *file,
                               bool is_new)
{
    char *path = caller_path(folder->dir, file->name, is_new ? CALLER_OFF : CALLER_IN_FORCE);
    char *text = caller_file_text(file);
    enum apm_err err =
        (is_new ? new_file_write : new_file_replace)(path, span_of(text, strlen(text)), 0600);

    free(text);
    free(path);
    return err;
}

enum apm_err caller_folder_replace(const struct caller_folder *folder,
                                   const struct caller_file *file, struct command_error *ret_error)
{
    if (check_room(folder, file, ret_error) != APM_OK)
        return ret_error->err;
    enum apm_err err = write_file(folder, file, false);
    return err == APM_OK ? APM_OK : fail_file(folder, err, ret_error);
}

static enum apm_err move_file(const struct caller_folder *folder, const char *name, bool is_on)
{
    char *on = caller_path(folder->dir, name, CALLER_IN_FORCE);
    char *off = caller_path(folder->dir, name, CALLER_OFF);
    enum apm_err err = is_on ? new_file_move(off, on) : new_file_move(on, off);

    free(off);
    free(on);
    return err;
}

static void remove_file(const struct caller_folder *folder, const char *name, const char *ending)
{
    char *path = caller_path(folder->dir, name, ending);

    new_file_undo(path);
    free(path);
}

/* ---- the cluster ---- */

enum verdict { VERDICT_DONE, VERDICT_NOT_DONE, VERDICT_UNKNOWN };

struct submission {
    const char *type, *space;
    json_t *payload;    /* consumed */
    int exit_code;      /* of the failure, which has been reported */
    const char *caller; /* the name of a grant's subject; otherwise nullptr */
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

static enum verdict submit(const struct caller_folder *folder, struct submission *submission)
{
    const struct invocation *invocation = folder->invocation;
    struct command_error error = {0};
    struct submitter submitter;

    if (submitter_prepare(&invocation->target, (struct session_terms){}, &submitter, &error) !=
        APM_OK) {
        json_decref(submission->payload);
        submission->exit_code = say_error(invocation, &error);
        return VERDICT_NOT_DONE;
    }
    struct batches batches = {0};
    const enum apm_err err = send_event(folder, &submitter, submission, &batches, &error);
    const struct batch *batch = batches.list;
    enum verdict verdict = VERDICT_NOT_DONE;
    json_decref(submission->payload);
    if (err != APM_OK) {
        submission->exit_code = say_error(invocation, &error);
    } else if ((batch->state == BATCH_FINAL && batch->codes[0] == 0) ||
               (strcmp(submission->type, "CapabilityRevoked") == 0 &&
                key_rights_were_ended(batch))) {
        verdict = VERDICT_DONE;
    } else {
        submission->exit_code =
            submit_report_event(invocation, submission->type, &submitter, batch);
        if (batch->state == BATCH_UNDECIDED && batch->sent_us != 0)
            verdict = VERDICT_UNKNOWN;
    }
    batches_release(&batches);
    return verdict;
}

static void note(const struct caller_folder *folder, const char *text, const char *name)
{
    if (!say_is_json(folder->invocation))
        (void)fputs(advice("apm2: note: %-s `apm2 gateway revoke %s`\n", text, name).text, stderr);
}

/* ---- adding ---- */

static void hint_at_change(const struct caller_folder *folder, const char *name,
                           struct command_error *error)
{
    struct caller_file old = {0};

    if (has_option(folder->invocation, OPTION_login) &&
        caller_folder_read(folder, name, CALLER_IN_FORCE, &old, &(struct command_error){0}) ==
            APM_OK &&
        !old.allows_login)
        command_hint(error,
                     "to allow logins, run apm2 gateway revoke %s and then repeat this; or choose "
                     "another name, which jobs then give with --caller",
                     name);
    else
        command_hint(error, "for a new %-s: apm2 gateway rotate %s",
                     has_option(folder->invocation, OPTION_issuer) ? "issuer or other claims"
                                                                   : "token",
                     name);
}

static enum apm_err fail_taken(const struct caller_folder *folder, const char *name,
                               struct command_error *error)
{
    if (caller_folder_has(folder, name, CALLER_IN_FORCE)) {
        (void)command_fail(error, APM_ERR_REJECTED, "the caller %s exists already", name);
        hint_at_change(folder, name, error);
    } else {
        (void)command_fail(error, APM_ERR_REJECTED, "adding or revoking %s was not finished", name);
        command_hint(error, "apm2 gateway revoke %s, and then add it again", name);
    }
    return error->err;
}

static struct joint_name find_member(const struct invocation *invocation, const char *space)
{
    struct submitter submitter;

    if (submitter_prepare(&invocation->target, (struct session_terms){}, &submitter,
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

static enum apm_err write_new(const struct caller_folder *folder, const struct caller_file *file,
                              struct key *ret_key, struct command_error *error)
{
    struct error_detail detail = {""};

    enum apm_err err = file_make_dirs(folder->dir);
    if (err != APM_OK)
        return fail_file(folder, err, error);
    if (caller_folder_has(folder, file->name, CALLER_IN_FORCE))
        return fail_taken(folder, file->name, error);
    if (check_room(folder, file, error) != APM_OK)
        return error->err;
    err = write_file(folder, file, true);
    if (err != APM_OK)
        return err == APM_ERR_BUSY ? fail_taken(folder, file->name, error)
                                   : fail_file(folder, err, error);
    char *path = caller_path(folder->dir, file->name, CALLER_KEY);
    err = key_new(path, nullptr, ret_key, &detail);
    free(path);
    if (err == APM_OK)
        return APM_OK;
    remove_file(folder, file->name, CALLER_OFF);
    return command_fail(error, err, "%s", detail.text);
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
                     uint32_t index, enum verdict verdict)
{
    if (file->grants.n > 1 && !say_is_json(folder->invocation))
        (void)fprintf(stderr, "apm2: note: this concerns the prefix \"%s\" with %s\n",
                      file->grants.list[index].prefix, file->grants.list[index].rights);
    if (verdict == VERDICT_UNKNOWN) {
        note(folder, "the caller is not in force; before you add it again, run", file->name);
    } else if (index > 0) {
        (void)caller_folder_revoke(folder, file->name);
    } else {
        remove_file(folder, file->name, CALLER_KEY);
        remove_file(folder, file->name, CALLER_OFF);
    }
}

int caller_folder_add(const struct caller_folder *folder, struct caller_file *file,
                      const json_t *terms)
{
    const struct joint_name member = find_member(folder->invocation, file->space);
    struct command_error error = {0};
    struct key key = {{0}};

    for (uint32_t i = 0; i < file->grants.n; i++)
        draw_id(&member, file->name, file->grants.list[i].capability);
    if (write_new(folder, file, &key, &error) != APM_OK)
        return say_error(folder->invocation, &error);
    for (uint32_t i = 0; i < file->grants.n; i++) {
        struct submission submission = {grant_type(terms), file->space,
                                        payload_of(file, &file->grants.list[i], &key, terms), 0,
                                        file->name};
        const enum verdict verdict = submit(folder, &submission);
        if (verdict != VERDICT_DONE) {
            undo_add(folder, file, i, verdict);
            return submission.exit_code;
        }
    }
    const enum apm_err err = move_file(folder, file->name, true);
    if (err != APM_OK)
        (void)fail_file(folder, err, &error);
    return say_error(folder->invocation, &error);
}

enum apm_err caller_folder_learn(const struct caller_folder *folder, struct caller_file *file,
                                 struct command_error *ret_error)
{
    uint64_t first_end_ms = 0;
    bool has_news = false;

    for (uint32_t i = 0; i < file->grants.n && ret_error->err == APM_OK; i++) {
        struct caller_grant *grant = &file->grants.list[i];
        json_t *row =
            capability_row(&folder->invocation->target, file->space, grant->capability, ret_error);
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

/* Returns the exit code. */
static int revoke_capability(const struct caller_folder *folder, const char *space, const char *id)
{
    struct submission submission = {"CapabilityRevoked", space,
                                    json_pack("{s:s}", "capability_id", id), 0, nullptr};

    if (has_option(folder->invocation, OPTION_release_leases))
        (void)json_object_set_new(submission.payload, "release_leases", json_integer(1));
    return submit(folder, &submission) == VERDICT_DONE ? 0 : submission.exit_code;
}

int caller_folder_amend(const struct caller_folder *folder, const struct caller_file *file,
                        json_t *amendment)
{
    struct submission submission = {"CapabilityAmended", file->space, amendment, 0, nullptr};

    return submit(folder, &submission) == VERDICT_DONE ? 0 : submission.exit_code;
}

/* The new capability is listed in the file before it is granted, so that a revocation finds it
 * after any interruption. */
int caller_folder_renew(const struct caller_folder *folder, struct caller_file *file,
                        uint32_t index, json_t *grant)
{
    const struct joint_name member = find_member(folder->invocation, file->space);
    struct submission submission = {grant_type(grant), file->space, grant, 0, file->name};
    struct command_error error = {0};
    struct caller_file before = *file;
    const char *old = before.grants.list[index].capability;
    char *fresh = file->grants.list[index].capability;

    draw_id(&member, file->name, fresh);
    memcpy(before.former[before.n_former++], fresh, ID_BYTES_MAX + 1);
    memcpy(file->former[file->n_former++], old, ID_BYTES_MAX + 1);
    if (caller_folder_replace(folder, &before, &error) != APM_OK) {
        json_decref(grant);
        return say_error(folder->invocation, &error);
    }
    (void)json_object_set_new(grant, "capability_id", json_string(fresh));
    if (submit(folder, &submission) != VERDICT_DONE)
        return submission.exit_code;
    if (caller_folder_replace(folder, file, &error) != APM_OK)
        return say_error(folder->invocation, &error);
    return revoke_capability(folder, file->space, old);
}

/* ---- revoking ---- */

static enum apm_err turn_off(const struct caller_folder *folder, const char *name,
                             struct caller_file *ret_file, struct command_error *error)
{
    if (caller_check_name(name, error) != APM_OK)
        return error->err;
    enum apm_err err = move_file(folder, name, false);
    if (err != APM_OK && err != APM_ERR_NOT_FOUND)
        return fail_file(folder, err, error);
    return caller_folder_read(folder, name, CALLER_OFF, ret_file, error);
}

/* The key's file is missing if adding the caller was interrupted before any grant. Returns the exit
 * code. */
static int end_other_rights(const struct caller_folder *folder, const struct caller_file *file)
{
    struct command_error error = {0};
    struct key_holdings holdings = {.revocable = nullptr};
    struct submitter submitter;
    struct apm2_key *key = nullptr;

    if (!caller_folder_has(folder, file->name, CALLER_KEY))
        return 0;
    if (caller_folder_read_key(folder, file->name, &key, &error) != APM_OK)
        return say_error(folder->invocation, &error);
    memcpy(holdings.key.b, apm2_key_public(key), sizeof(holdings.key.b));
    apm2_key_close(&key);
    if (submitter_prepare(&folder->invocation->target, (struct session_terms){}, &submitter,
                          &error) != APM_OK)
        return say_error(folder->invocation, &error);
    if (key_rights_find(&submitter, file->space, &holdings, &error) == APM_OK)
        (void)key_rights_end(&submitter, &holdings, &error);
    json_decref(holdings.revocable);
    return say_error(folder->invocation, &error);
}

int caller_folder_revoke(const struct caller_folder *folder, const char *name)
{
    struct command_error error = {0};
    struct caller_file file = {0};

    if (turn_off(folder, name, &file, &error) != APM_OK)
        return say_error(folder->invocation, &error);
    int code = 0;
    for (uint32_t i = 0; i < file.grants.n && code == 0; i++)
        code = revoke_capability(folder, file.space, file.grants.list[i].capability);
    for (uint32_t i = 0; i < file.n_former && code == 0; i++)
        code = revoke_capability(folder, file.space, file.former[i]);
    code = code != 0 ? code : end_other_rights(folder, &file);
    if (code != 0) {
        note(folder, "the gateway refuses the caller now; to end all its rights, repeat", name);
        return code;
    }
    remove_file(folder, name, CALLER_KEY);
    remove_file(folder, name, CALLER_OFF);
    return 0;
}
