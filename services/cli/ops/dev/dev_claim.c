#include "services/cli/ops/dev/dev_claim.h"

#include <dirent.h>
#include <jansson.h>
#include <stdio.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "services/cli/ops/cluster/cluster.h"

constexpr unsigned PAUSE_MS = 100;

/* A comma separates hosts for libpq, and cannot be escaped. The others would have to be escaped
 * differently in each of the files that name the directory. */
static enum apm_err check_name(const char *dir, struct command_error *error)
{
    json_t *text = json_string(dir); /* nullptr: not UTF-8 */
    const char *odd = strpbrk(dir, ",'\"\\");
    for (const char *at = dir; *at != 0 && odd == nullptr; at++)
        odd = (unsigned char)*at < ' ' || *at == 0x7f ? at : nullptr;
    bool is_fine = text != nullptr && odd == nullptr;
    json_decref(text);
    if (is_fine)
        return APM_OK;
    if (odd != nullptr && *odd > ' ' && *odd < 0x7f)
        (void)command_fail(
            error, APM_ERR_USAGE,
            "%s: PostgreSQL cannot have its socket in a directory with %c in its name", dir, *odd);
    else
        (void)command_fail(error, APM_ERR_USAGE,
                           "%s: the name holds control characters or is not UTF-8", dir);
    command_hint(error, "choose another --dir");
    return APM_ERR_USAGE;
}

/* The first entry, or "" when there is none or when a mark shows that all is ours. */
static enum apm_err find_stranger(const char *dir, char ret_name[256], struct command_error *error)
{
    DIR *open_dir = opendir(dir);
    if (open_dir == nullptr)
        return command_fail(error, APM_ERR_DENIED, "cannot read %s: %m", dir);
    ret_name[0] = 0;
    for (struct dirent *entry = readdir(open_dir); entry != nullptr; entry = readdir(open_dir)) {
        if (strcmp(entry->d_name, CLUSTER_MARK) == 0) {
            ret_name[0] = 0;
            break;
        }
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            (void)snprintf(ret_name, 256, "%s", entry->d_name);
    }
    (void)closedir(open_dir);
    return APM_OK;
}

static enum apm_err check_owner(const char *dir, struct command_error *error)
{
    char stranger[256] = "";
    struct cluster cluster;
    enum apm_err err = find_stranger(dir, stranger, error);
    /* A complete cluster says itself what it is. */
    if (err != APM_OK || stranger[0] == 0 || cluster_read(dir, &cluster, error) == APM_OK)
        return err;
    (void)command_fail(error, APM_ERR_USAGE, "%s holds \"%s\", which apm2 dev up did not make", dir,
                       stranger);
    command_hint(error, "name an empty or new directory with --dir");
    return APM_ERR_USAGE;
}

static enum apm_err wait_for_lock(const char *dir, uint64_t timeout_ms, struct lock *ret_lock,
                                  struct command_error *error)
{
    char path[CLUSTER_PATH_MAX + sizeof(CLUSTER_MARK) + 1];
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
    pid_t holder = 0;
    (void)snprintf(path, sizeof(path), "%s/%s", dir, CLUSTER_MARK);
    for (bool has_said = false;; has_said = true) {
        enum apm_err err = lock_take(path, ret_lock, &holder);
        if (err == APM_OK)
            return APM_OK;
        if (err != APM_ERR_FENCED)
            return command_fail(error, err, "%s: %s", path, apm_err_text(err));
        if (clock_mono_ms() >= deadline_ms)
            break;
        if (!has_said)
            tell_progress("process %d is starting the cluster in %s: waiting for it", (int)holder,
                          dir);
        clock_sleep_ms(PAUSE_MS);
    }
    (void)command_fail(error, APM_ERR_TIMED_OUT, "process %d is still starting the cluster in %s",
                       (int)holder, dir);
    command_hint(error, "ps -fp %d", (int)holder);
    return APM_ERR_TIMED_OUT;
}

enum apm_err dev_claim(const char *dir, uint64_t timeout_ms, struct lock *ret_lock,
                       struct command_error *ret_error)
{
    enum apm_err err = check_name(dir, ret_error);
    if (err == APM_OK && file_make_dirs(dir) != APM_OK) {
        err = command_fail(ret_error, APM_ERR_DENIED, "cannot create %s: %m", dir);
        command_hint(ret_error, "choose another --dir, or run as a user who may");
    }
    if (err == APM_OK)
        err = check_owner(dir, ret_error);
    return err == APM_OK ? wait_for_lock(dir, timeout_ms, ret_lock, ret_error) : err;
}
