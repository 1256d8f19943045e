#include "services/apm2d/sandbox.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/conf/conf.h"
#include "common/platform/db/conninfo.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/os/landlock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/copy_note.h"
#include "common/pure/base/must.h"

constexpr unsigned LOOK_MS = 1000;

/* ---- paths ---- */

/* The first `size` bytes of `path` name a folder above the key. */
static bool leads_to(const char *path, size_t size, const char *key)
{
    return strncmp(path, key, size) == 0 && key[size] == '/';
}

/* False: the path is missing, or leads to the key. */
static bool find_branch(const char *key, const char *path, char ret_branch[PATH_MAX])
{
    size_t size = 0;

    if (realpath(path, ret_branch) == nullptr || ret_branch[1] == 0)
        return false;
    while (leads_to(ret_branch, size, key)) {
        if (ret_branch[size] == 0)
            return false;
        size += 1 + strcspn(ret_branch + size + 1, "/");
    }
    ret_branch[size] = 0;
    return strcmp(ret_branch, key) != 0;
}

static uint64_t branch_inode(const char *key, const char *path)
{
    char branch[PATH_MAX];
    struct stat status;

    return find_branch(key, path, branch) && stat(branch, &status) == 0 ? status.st_ino : 0;
}

static char *path_beside(const char *path, const char *name)
{
    const char *slash = strrchr(path, '/');

    return mem_printf("%.*s%s", slash != nullptr ? (int)(slash + 1 - path) : 0, path, name);
}

/* A node that has yet to join has only the folder. nullptr: not even that. */
static char *resolve_key(const char *key_file)
{
    char *key = realpath(key_file, nullptr), *folder = path_beside(key_file, ""), real[PATH_MAX];

    if (key == nullptr && realpath(folder, real) != nullptr)
        key = mem_printf("%s/%s", real, key_file + strlen(folder));
    free(folder);
    return key;
}

/* ---- the plan ---- */

/* nullptr: the settings have a mistake. */
static struct conf *read_settings(const struct sandbox *sandbox)
{
    const struct conf_sources sources = {.file = sandbox->config, .environment = environ};
    struct conf *conf = nullptr;
    struct buf message;

    buf_init(&message, 4096);
    enum apm_err err = conf_read(&sources, &conf, &message);
    buf_release(&message);
    return err == APM_OK ? conf : nullptr;
}

static void need(struct sandbox *sandbox, const char *path, bool is_watched)
{
    MUST(sandbox->n_needs < SANDBOX_NEEDS_MAX);
    sandbox->needs[sandbox->n_needs++] =
        (struct sandbox_need){mem_strdup(path), branch_inode(sandbox->key, path), is_watched};
}

/* For each connection, libpq looks up the user's name and home folder unless it is told them. */
static bool reads_passwd(const char *database)
{
    char user[8];

    return getenv("HOME") == nullptr || !conninfo_get(database, "user", user, sizeof(user));
}

static void list_needs(struct sandbox *sandbox, const struct conf *conf)
{
    static const char *const resolver[] = {"/etc/hosts", "/etc/resolv.conf", "/etc/nsswitch.conf"};
    static const char *const database[] = {"passfile", "sslcert", "sslkey", "sslrootcert",
                                           "sslcrl"};
    static const char *const feed[] = {"feed.pem", "anti-entropy.pem", "card.json"};
    static const enum setting places[] = {SETTING_genesis, SETTING_backup, SETTING_data_dir,
                                          SETTING_run_dir};
    const char *passphrase = getenv("APM2_PASSPHRASE_FILE");
    char path[PATH_MAX], real[PATH_MAX], *more_settings = path_beside(sandbox->config, "conf.d");

    need(sandbox, sandbox->config, false);
    need(sandbox, more_settings, false);
    free(more_settings);
    for (size_t i = 0; i < N_ELEMENTS(resolver); i++)
        need(sandbox, resolver[i], true);
    if (reads_passwd(conf_str(conf, SETTING_database)))
        need(sandbox, "/etc/passwd", true);
    for (size_t i = 0; i < N_ELEMENTS(places); i++)
        need(sandbox, conf_str(conf, places[i]), true);
    char *copy_note = copy_note_path(conf);
    need(sandbox, copy_note, true);
    free(copy_note);
    for (size_t i = 0; i < N_ELEMENTS(database); i++)
        if (conninfo_get(conf_str(conf, SETTING_database), database[i], path, sizeof(path)))
            need(sandbox, path, true);
    for (size_t i = 0; i < N_ELEMENTS(feed) && sandbox->has_feed_keys; i++)
        if (keygen_sibling(conf_str(conf, SETTING_key_file), feed[i], path, sizeof(path)))
            need(sandbox, realpath(path, real) != nullptr ? real : path, false);
    if (passphrase != nullptr && sandbox->has_feed_keys)
        need(sandbox, passphrase, false);
}

static bool contains(const char *folder, const char *key)
{
    char real[PATH_MAX];

    return realpath(folder, real) != nullptr && leads_to(real, strlen(real), key);
}

static const char *find_obstacle(const struct conf *conf, const char *key)
{
    struct landlock rules;

    if (key == nullptr)
        return "the settings name no folder of keys";
    if (contains(conf_str(conf, SETTING_data_dir), key) ||
        contains(conf_str(conf, SETTING_run_dir), key))
        return "key_file lies in data_dir or run_dir";
    if (!landlock_begin(LANDLOCK_SCOPE_ALL, &rules))
        return "Landlock is not available";
    (void)close(rules.fd);
    return nullptr;
}

void sandbox_plan(struct sandbox *sandbox)
{
    if (sandbox->config == nullptr)
        return;
    sandbox_release(sandbox);
    struct conf *conf = read_settings(sandbox);
    char *key = conf != nullptr ? resolve_key(conf_str(conf, SETTING_key_file)) : nullptr;
    sandbox->obstacle = find_obstacle(conf, key);
    if (sandbox->obstacle == nullptr) {
        sandbox->key = key;
        list_needs(sandbox, conf);
    } else {
        free(key);
    }
    conf_destroy(&conf);
}

void sandbox_release(struct sandbox *sandbox)
{
    for (uint32_t i = 0; i < sandbox->n_needs; i++)
        free(sandbox->needs[i].path);
    free(sandbox->key);
    *sandbox = (struct sandbox){.config = sandbox->config, .has_feed_keys = sandbox->has_feed_keys};
}

/* ---- the rules ---- */

/* A service could replace its backup by a link to the next key. So a file among the keys is allowed
 * only if its path names it directly. */
static void allow_need(const struct landlock *rules, const char *key, const char *path)
{
    const size_t folder_size = (size_t)(strrchr(key, '/') + 1 - key);
    char branch[PATH_MAX];

    if (find_branch(key, path, branch))
        landlock_allow(rules, strncmp(branch, key, folder_size) == 0 ? path : branch);
}

static bool restrict_self(const struct sandbox *sandbox)
{
    const char *key = sandbox->key;
    struct landlock rules;

    if (!landlock_begin(LANDLOCK_SCOPE_ALL, &rules))
        return false;
    landlock_allow_around(&rules, key);
    for (uint32_t i = 0; i < sandbox->n_needs; i++)
        allow_need(&rules, key, sandbox->needs[i].path);
    return landlock_enforce(&rules);
}

void sandbox_enter(const struct sandbox *sandbox)
{
    if (sandbox->obstacle != nullptr)
        (void)dprintf(STDERR_FILENO, "no sandbox: %s\n", sandbox->obstacle);
    else if (sandbox->key != nullptr && !restrict_self(sandbox))
        (void)dprintf(STDERR_FILENO, "no sandbox: Landlock failed: %m\n");
}

/* ---- files that are replaced ---- */

static bool has_new_branch(const struct sandbox *sandbox, bool is_watched)
{
    for (uint32_t i = 0; i < sandbox->n_needs; i++) {
        const struct sandbox_need *it = &sandbox->needs[i];
        uint64_t inode = it->is_watched == is_watched ? branch_inode(sandbox->key, it->path) : 0;
        if (inode != 0 && inode != it->inode)
            return true;
    }
    return false;
}

/* A service that runs is not given up for one that would not start. */
static bool would_start(const struct sandbox *sandbox)
{
    struct conf *conf = read_settings(sandbox);
    bool is_sound = conf != nullptr;

    conf_destroy(&conf);
    return is_sound;
}

bool sandbox_is_outdated(struct sandbox *sandbox, uint64_t now_ms)
{
    if (sandbox->owes_reload || now_ms < sandbox->look_ms)
        return sandbox->owes_reload;
    sandbox->look_ms = now_ms + LOOK_MS;
    return has_new_branch(sandbox, true) && would_start(sandbox);
}

bool sandbox_admits_reload(struct sandbox *sandbox)
{
    if (!has_new_branch(sandbox, false))
        return true;
    sandbox->owes_reload = would_start(sandbox);
    return false;
}
