#include "services/cli/ops/cluster/contexts.h"

#include <limits.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/explain.h"
#include "common/platform/os/file.h"
#include "common/platform/os/lock.h"
#include "common/platform/os/new_file.h"

constexpr unsigned LOCK_PAUSE_MS = 20;
constexpr unsigned LOCK_TRIES = 250;

const char *contexts_path(void)
{
    return "~/.config/apm2/contexts.json";
}

static json_t *load(void)
{
    json_t *file = nullptr;

    return cluster_files_read_contexts(&file, nullptr) == APM_OK ? file : nullptr;
}

enum apm_err contexts_check(struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *file = nullptr;
    enum apm_err err = cluster_files_read_contexts(&file, &detail);

    json_decref(file);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_NOT_FOUND, "cannot look up the cluster: %s", detail.text);
    command_hint(ret_error, "correct or remove that file, or name a directory with --cluster");
    return APM_ERR_NOT_FOUND;
}

bool contexts_current(char ret_dir[CLUSTER_PATH_MAX])
{
    json_t *file = load();
    const char *name = json_string_value(json_object_get(file, "current"));
    bool found = name != nullptr && cluster_files_find(name, ret_dir);
    json_decref(file);
    return found;
}

static bool is_gone(const char *dir)
{
    char path[CLUSTER_PATH_MAX + 16];
    (void)snprintf(path, sizeof(path), "%s/cluster.json", dir);
    return access(path, F_OK) != 0;
}

static bool is_current_gone(void)
{
    char dir[CLUSTER_PATH_MAX];
    return !contexts_current(dir) || is_gone(dir);
}

/* One that is being made has no cluster.json yet, but its name already. */
static bool is_given_up(const char *dir)
{
    char path[CLUSTER_PATH_MAX + 16];
    (void)snprintf(path, sizeof(path), "%s/" CLUSTER_MARK, dir);
    return is_gone(dir) && access(path, F_OK) != 0;
}

static bool is_free(const char *name, const char *dir)
{
    char owner[CLUSTER_PATH_MAX];
    if (strcmp(name, CLUSTER_HOST) == 0)
        return false;
    return !cluster_files_find(name, owner) || strcmp(owner, dir) == 0 || is_given_up(owner);
}

static json_t *load_or_begin(void)
{
    json_t *file = load();
    if (!json_is_object(file)) {
        json_decref(file);
        file = json_object();
    }
    if (!json_is_object(json_object_get(file, "clusters")))
        (void)json_object_set_new(file, "clusters", json_object());
    return file;
}

/* Two commands at once must not both find a name free, nor lose what the other wrote. */
static bool lock_file(struct lock *ret_lock)
{
    char folder[CLUSTER_PATH_MAX], path[CLUSTER_PATH_MAX + 16];
    if (!cluster_files_contexts_dir(folder) || file_make_dirs(folder) != APM_OK)
        return false;
    (void)snprintf(path, sizeof(path), "%s/contexts.lock", folder);
    enum apm_err err = lock_take(path, ret_lock, nullptr);
    for (uint32_t i = 0; i < LOCK_TRIES && err == APM_ERR_FENCED; i++) {
        clock_sleep_ms(LOCK_PAUSE_MS);
        err = lock_take(path, ret_lock, nullptr);
    }
    return err == APM_OK;
}

/* Failing to is no error: a directory still names the cluster. */
static bool write_entry(const char *name, const char *dir, bool make_current)
{
    char path[CLUSTER_PATH_MAX + 16], target[PATH_MAX];
    struct command_error unreadable = {0};
    if (contexts_check(&unreadable) != APM_OK)
        return false; /* the user's other entries would be lost */
    json_t *file = load_or_begin();
    (void)json_object_set_new(json_object_get(file, "clusters"), name, json_string(dir));
    if (make_current)
        (void)json_object_set_new(file, "current", json_string(name));
    char *text = json_dumps(file, JSON_INDENT(2));
    json_decref(file);
    bool is_written = text != nullptr && cluster_files_contexts_path(path) &&
                      new_file_target(path, target) == APM_OK &&
                      file_replace(target, span_of(text, strlen(text))) == APM_OK;
    free(text);
    return is_written;
}

bool contexts_claim(const char *name, const char *dir)
{
    struct lock lock;
    if (!lock_file(&lock))
        return strcmp(name, CLUSTER_HOST) != 0;
    bool is_ours = is_free(name, dir);
    if (is_ours)
        (void)write_entry(name, dir, false);
    lock_release(&lock);
    return is_ours;
}

bool contexts_note(const char *name, const char *dir, bool make_current)
{
    char current[CLUSTER_PATH_MAX];
    struct lock lock;
    if (!lock_file(&lock))
        return false;
    bool is_ours = is_free(name, dir);
    if (is_ours)
        (void)write_entry(name, dir, make_current || is_current_gone());
    lock_release(&lock);
    return is_ours && contexts_current(current) && strcmp(current, dir) == 0;
}
