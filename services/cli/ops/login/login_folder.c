#include "services/cli/ops/login/login_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/keys/membership.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"

#define FOLDER_MARK "apm2-login-"
/* Its time of modification is the end of the login. */
#define KEY_FILE "login.pem"
#define GENESIS_FILE "genesis.json"
/* This host's clock may be ahead of the cluster's. */
constexpr int KEPT_AFTER_END_S = 600;

static bool has_ended(int folder)
{
    struct stat status;

    return fstat(folder, &status) == 0 && status.st_uid == geteuid() &&
           (fstatat(folder, KEY_FILE, &status, AT_SYMLINK_NOFOLLOW) == 0 ||
            fstat(folder, &status) == 0) &&
           status.st_mtime < (time_t)(clock_wall_ms() / 1000) - KEPT_AFTER_END_S;
}

static void remove_folder(int parent, const char *name, bool only_if_ended)
{
    static const char *const files[] = {KEY_FILE, GENESIS_FILE, MEMBERSHIP_FILE};
    const int folder = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (folder < 0)
        return;
    if (!only_if_ended || has_ended(folder)) {
        for (size_t i = 0; i < N_ELEMENTS(files); i++)
            (void)unlinkat(folder, files[i], 0);
        (void)unlinkat(parent, name, AT_REMOVEDIR);
    }
    (void)close(folder);
}

static void remove_ended(const char *parent)
{
    DIR *dir = opendir(parent);

    if (dir == nullptr)
        return;
    for (const struct dirent *entry = readdir(dir); entry != nullptr; entry = readdir(dir))
        if (strncmp(entry->d_name, FOLDER_MARK, strlen(FOLDER_MARK)) == 0)
            remove_folder(dirfd(dir), entry->d_name, true);
    (void)closedir(dir);
}

enum apm_err login_folder_make(struct login_folder *ret_folder, struct command_error *ret_error)
{
    const char *parent = getenv("TMPDIR");
    char dir[sizeof(ret_folder->dir)];

    if (parent == nullptr || parent[0] != '/')
        parent = "/tmp";
    remove_ended(parent);
    errno = ENAMETOOLONG;
    if (snprintf(dir, sizeof(dir), "%s/" FOLDER_MARK "XXXXXX", parent) >= (int)sizeof(dir) ||
        mkdtemp(dir) == nullptr) {
        (void)command_fail(ret_error, APM_ERR_IO, "cannot make a folder for the key in %s: %m",
                           parent);
        command_hint(ret_error, "set TMPDIR to a writable folder; in a pod, mount an emptyDir");
        return ret_error->err;
    }
    memcpy(ret_folder->dir, dir, sizeof(dir));
    (void)snprintf(ret_folder->key, CLUSTER_PATH_MAX, "%s/" KEY_FILE, dir);
    (void)snprintf(ret_folder->genesis, CLUSTER_PATH_MAX, "%s/" GENESIS_FILE, dir);
    (void)snprintf(ret_folder->validators, CLUSTER_PATH_MAX, "%s/" MEMBERSHIP_FILE, dir);
    return APM_OK;
}

enum apm_err login_folder_write(const char *path, const char *text, struct command_error *ret_error)
{
    const enum apm_err err = file_replace(path, log_text(text));

    return err == APM_OK ? APM_OK
                         : command_fail(ret_error, err, "cannot write %s: %s", path,
                                        file_write_err_text(err));
}

bool login_folder_set_end(const struct login_folder *folder, uint64_t expires_ms)
{
    const struct timespec times[] = {
        {.tv_nsec = UTIME_OMIT},
        {(time_t)(expires_ms / 1000), (long)(expires_ms % 1000) * 1000000}};

    return utimensat(AT_FDCWD, folder->key, times, 0) == 0;
}

uint64_t login_folder_end_ms(const struct login_folder *folder)
{
    struct stat status;

    if (stat(folder->key, &status) != 0)
        return 0;
    return (uint64_t)status.st_mtim.tv_sec * 1000 + (uint64_t)status.st_mtim.tv_nsec / 1000000;
}

enum apm_err login_folder_keep_key(const struct login_folder *folder, const struct sign_pair *pair,
                                   uint64_t expires_ms, struct command_error *ret_error)
{
    struct error_detail detail = {""};
    const enum apm_err err = keyfile_write_sign(folder->key, pair, nullptr, &detail);

    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    if (!login_folder_set_end(folder, expires_ms))
        return command_fail(ret_error, APM_ERR_IO, "cannot set the time of %s: %m", folder->key);
    return APM_OK;
}

void login_folder_remove(const struct login_folder *folder)
{
    remove_folder(AT_FDCWD, folder->dir, false);
}

bool login_folder_is_gone(const char *genesis)
{
    return strstr(genesis, "/" FOLDER_MARK) != nullptr && access(genesis, F_OK) != 0;
}
