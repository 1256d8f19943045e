#include "services/cli/ops/gateway/caller_folder.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/conf/conf.h"
#include "common/platform/conf/conf_value.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "services/cli/ops/cluster/programs.h"
#include "services/cli/ops/cluster/session.h"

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

enum apm_err caller_folder_find(const struct target *target, const char *given,
                                struct caller_folder *ret_folder, struct command_error *ret_error)
{

    struct cluster cluster;

    *ret_folder = (struct caller_folder){.target = target};
    if (given != nullptr && (given[0] == 0 || strlen(given) >= CLUSTER_PATH_MAX))
        return command_fail(ret_error, APM_ERR_USAGE, "--callers: give a path of 1 to %u bytes",
                            CLUSTER_PATH_MAX - 1);
    if (given != nullptr) {
        (void)snprintf(ret_folder->dir, sizeof(ret_folder->dir), "%s", given);
        return APM_OK;
    }
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    if (err != APM_OK && target->cluster != nullptr)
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

/* ---- a caller comes and goes ---- */

static void hint_at_change(const struct caller_folder *folder, const struct caller_file *file,
                           struct command_error *error)
{
    const char *name = file->name;
    struct caller_file old = {0};

    if (file->allows_login &&
        caller_folder_read(folder, name, CALLER_IN_FORCE, &old, &(struct command_error){0}) ==
            APM_OK &&
        !old.allows_login)
        command_hint(error,
                     "to allow logins, run apm2 gateway revoke %s and then repeat this; or choose "
                     "another name, which jobs then give with --caller",
                     name);
    else
        command_hint(error, "for a new %-s: apm2 gateway rotate %s",
                     file->oidc.issuer[0] != 0 ? "issuer or other claims" : "token", name);
}

static enum apm_err fail_taken(const struct caller_folder *folder, const struct caller_file *file,
                               struct command_error *error)
{
    const char *name = file->name;

    if (caller_folder_has(folder, name, CALLER_IN_FORCE)) {
        (void)command_fail(error, APM_ERR_REJECTED, "the caller %s exists already", name);
        hint_at_change(folder, file, error);
    } else {
        (void)command_fail(error, APM_ERR_REJECTED, "adding or revoking %s was not finished", name);
        command_hint(error, "apm2 gateway revoke %s, and then add it again", name);
    }
    return error->err;
}

enum apm_err caller_folder_create(const struct caller_folder *folder,
                                  const struct caller_file *file, struct key *ret_key,
                                  struct command_error *error)
{
    struct error_detail detail = {""};

    enum apm_err err = file_make_dirs(folder->dir);
    if (err != APM_OK)
        return fail_file(folder, err, error);
    if (caller_folder_has(folder, file->name, CALLER_IN_FORCE))
        return fail_taken(folder, file, error);
    if (check_room(folder, file, error) != APM_OK)
        return error->err;
    err = write_file(folder, file, true);
    if (err != APM_OK)
        return err == APM_ERR_BUSY ? fail_taken(folder, file, error)
                                   : fail_file(folder, err, error);
    char *path = caller_path(folder->dir, file->name, CALLER_KEY);
    err = key_new(path, nullptr, ret_key, &detail);
    free(path);
    if (err == APM_OK)
        return APM_OK;
    remove_file(folder, file->name, CALLER_OFF);
    return command_fail(error, err, "%s", detail.text);
}

enum apm_err caller_folder_turn_off(const struct caller_folder *folder, const char *name,
                                    struct caller_file *ret_file, struct command_error *error)
{
    if (caller_check_name(name, error) != APM_OK)
        return error->err;
    enum apm_err err = move_file(folder, name, false);
    if (err != APM_OK && err != APM_ERR_NOT_FOUND)
        return fail_file(folder, err, error);
    return caller_folder_read(folder, name, CALLER_OFF, ret_file, error);
}

enum apm_err caller_folder_turn_on(const struct caller_folder *folder, const char *name,
                                   struct command_error *ret_error)
{
    const enum apm_err err = move_file(folder, name, true);
    return err == APM_OK ? APM_OK : fail_file(folder, err, ret_error);
}

void caller_folder_remove(const struct caller_folder *folder, const char *name)
{
    remove_file(folder, name, CALLER_KEY);
    remove_file(folder, name, CALLER_OFF);
}
