#include "services/gateway/server/callers.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/descriptors.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/gateway/server/admission.h"
#include "services/gateway/server/caller_session.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/probe.h"
#include "services/gateway/server/timers.h"
#include "services/gateway/server/token_check.h"

constexpr unsigned LOOK_MS = 1000;
/* The folder, a file, and what other threads open meanwhile. A caller whose file cannot be opened
 * would stay unusable until that file changes. */
constexpr unsigned LOOK_DESCRIPTORS = 6;

static void drop_caller(struct caller **caller)
{
    probe_forget(&(*caller)->server->probe, *caller);
    caller_close(caller);
}

static struct caller **place_of(struct callers *callers, const char *name)
{
    for (uint32_t i = 0; i < callers->n; i++)
        if (strcmp(callers->list[i]->file.name, name) == 0)
            return &callers->list[i];
    return nullptr;
}

/* ---- reading the folder ---- */

/* Changes whenever one of the caller's files does, also in its owner or mode. */
static struct hash version_of(const char *dir, const char *name)
{
    static const char *const endings[] = {CALLER_IN_FORCE, CALLER_KEY};
    uint64_t facts[N_ELEMENTS(endings)][4] = {{0}};

    for (size_t i = 0; i < N_ELEMENTS(endings); i++) {
        char *path = caller_path(dir, name, endings[i]);
        struct stat status;
        if (stat(path, &status) == 0) {
            facts[i][0] = status.st_ino;
            facts[i][1] = (uint64_t)status.st_size;
            facts[i][2] = (uint64_t)status.st_ctim.tv_sec;
            facts[i][3] = (uint64_t)status.st_ctim.tv_nsec;
        }
        free(path);
    }
    return hash_bytes(span_of(facts, sizeof(facts)));
}

static bool read_files(const char *dir, const char *name, struct caller_file *ret_file)
{
    char *path = caller_path(dir, name, CALLER_IN_FORCE);
    char *key_path = caller_path(dir, name, CALLER_KEY);
    struct error_detail detail = {""};
    struct apm2_error_detail key_detail = {"", ""};
    struct apm2_key *key = nullptr;
    struct rule_risk risk;

    bool is_usable = apm2_key_read(key_path, &key, &key_detail) &&
                     caller_file_read(path, name, ret_file, &detail) == APM_OK;
    if (is_usable && !caller_file_screen(ret_file, &risk)) {
        (void)explain_advice(&detail, APM_ERR_CONFIG,
                             "its rule %-.100s; %-s, with `apm2 gateway rotate %s`", risk.what,
                             risk.cure, name);
        is_usable = false;
    }
    if (!is_usable)
        LOG_ERROR("caller_unusable", F_STR("caller", name),
                  F_STR("detail", key == nullptr ? key_detail.text : detail.text));
    apm2_key_close(&key);
    free(key_path);
    free(path);
    return is_usable;
}

static struct key_space key_space_of_grants(const struct caller_grants *grants)
{
    static_assert(CALLER_GRANTS_MAX <= KEY_SPACE_PREFIXES_MAX);
    const char *prefixes[CALLER_GRANTS_MAX] = {grants->list[0].prefix};

    for (uint32_t i = 1; i < grants->n; i++)
        prefixes[i] = grants->list[i].prefix;
    return grants->n > 1 ? key_space_of(prefixes, grants->n, caller_grants_session_prefix(grants))
                         : key_space_of(prefixes, 1, prefixes[0]);
}

static struct caller *load(struct server *server, const char *name, const struct hash *version)
{
    struct caller *caller = mem_new(1, sizeof(*caller));

    caller->server = server;
    caller->version = *version;
    (void)snprintf(caller->file.name, sizeof(caller->file.name), "%s", name);
    caller->is_usable = read_files(server->callers.dir, name, &caller->file);
    caller->first_grants = caller->file.grants;
    caller->key_space = key_space_of_grants(&caller->first_grants);
    return caller;
}

static bool has_same_prefixes(const struct caller_grants *old, const struct caller_grants *fresh)
{
    for (uint32_t i = 0; i < old->n; i++)
        if (strcmp(old->list[i].prefix, fresh->list[i].prefix) != 0)
            return false;
    return old->n == fresh->n;
}

/* A caller that was revoked and added again has another capability, and no former one. */
static bool is_same_caller(const struct caller *old, const struct caller *fresh)
{
    const char *capability = old->file.grants.list[0].capability;
    bool is_same = strcmp(capability, fresh->file.grants.list[0].capability) == 0;

    for (uint32_t i = 0; i < fresh->file.n_former; i++)
        is_same |= strcmp(capability, fresh->file.former[i]) == 0;
    return is_same && old->is_usable && fresh->is_usable &&
           strcmp(old->file.space, fresh->file.space) == 0 &&
           has_same_prefixes(&old->file.grants, &fresh->file.grants) &&
           memcmp(&old->file.key_rights, &fresh->file.key_rights, sizeof(struct key_rights)) == 0;
}

static void update(struct caller *caller, const struct caller *fresh)
{
    caller->version = fresh->version;
    caller->file = fresh->file;
    for (struct list_link *link = caller->exchanges.first; link != nullptr; link = link->next)
        admission_watch_credential(OWNER_OF(link, struct exchange, of_caller));
    exchanges_release(caller->server);
}

/* A request ends only if its credentials do. The library takes up a rotated key itself. */
static void replace(struct caller **place, struct caller *fresh)
{
    if (*place != nullptr && is_same_caller(*place, fresh)) {
        update(*place, fresh);
        free(fresh);
        return;
    }
    if (*place != nullptr)
        drop_caller(place);
    *place = fresh;
    if (fresh->is_usable)
        LOG_INFO("caller_loaded", F_STR("caller", fresh->file.name),
                 F_STR("namespace", fresh->file.space), F_STR("prefix", caller_prefix(fresh)),
                 F_U64("prefixes", fresh->file.grants.n));
}

/* False: there is no room for it. */
static bool look_at(struct server *server, const char *name)
{
    struct callers *callers = &server->callers;
    struct caller **place = place_of(callers, name);
    const struct hash version = version_of(callers->dir, name);

    if (place == nullptr && callers->n == CALLERS_MAX)
        return false;
    if (place == nullptr || !hash_eq(&version, &(*place)->version)) {
        callers->have_changed = true;
        callers->n_changes++;
        struct caller *fresh = load(server, name, &version);
        replace(place != nullptr ? place : &callers->list[callers->n++], fresh);
    }
    (*place_of(callers, name))->is_seen = true;
    return true;
}

static void drop_unseen(struct callers *callers)
{
    for (uint32_t i = callers->n; i-- > 0;) {
        struct caller *caller = callers->list[i];
        if (caller->is_seen) {
            caller->is_seen = false;
            continue;
        }
        callers->have_changed = true;
        callers->n_changes++;
        LOG_INFO("caller_removed", F_STR("caller", caller->file.name));
        callers->list[i] = callers->list[--callers->n];
        callers->list[callers->n] = nullptr;
        drop_caller(&caller);
    }
}

static void complain(struct callers *callers, const char *trouble)
{
    if (trouble != nullptr && !callers->has_complained)
        LOG_ERROR("callers_not_read", F_STR("dir", callers->dir), F_STR("detail", trouble));
    callers->has_complained = trouble != nullptr;
}

static void look(void *state)
{
    struct server *server = state;
    struct callers *callers = &server->callers;
    const bool may_open = descriptors_are_free(LOOK_DESCRIPTORS);
    DIR *dir = may_open ? opendir(callers->dir) : nullptr;
    const int why = !may_open ? EMFILE : dir == nullptr ? errno : 0;
    char name[CALLER_NAME_MAX + 1];
    bool has_room = true;

    while (dir != nullptr && caller_next_name(dir, CALLER_IN_FORCE, name))
        has_room &= look_at(server, name);
    if (dir != nullptr)
        (void)closedir(dir);
    /* A shortage says nothing about the folder. Any other failure revokes all callers. */
    if (why != EMFILE && why != ENFILE && why != ENOMEM)
        drop_unseen(callers);
    if (callers->have_changed)
        tokens_follow_callers(server);
    callers->have_changed = false;
    complain(callers, why != 0 ? strerror(why) : has_room ? nullptr : "it has too many callers");
    if (callers->inotify_fd >= 0)
        (void)inotify_add_watch(callers->inotify_fd, callers->dir,
                                IN_CLOSE_WRITE | IN_MOVE | IN_DELETE | IN_ATTRIB);
    callers_collect(callers, false);
    timer_set(&callers->timer, server, LOOK_MS, look, server);
}

static bool on_change(void *server, short)
{
    char events[4096];

    while (read(((struct server *)server)->callers.inotify_fd, events, sizeof(events)) > 0)
        continue;
    look(server);
    return false;
}

enum apm_err callers_start(struct server *server, const char *dir, struct error_detail *ret_detail)
{
    struct callers *callers = &server->callers;
    DIR *folder = opendir(dir);

    if (folder != nullptr)
        (void)closedir(folder);
    if (folder == nullptr || access(dir, X_OK) != 0)
        return explain(ret_detail, APM_ERR_CONFIG, "gateway_callers: cannot read %s: %s; %s", dir,
                       strerror(errno),
                       errno == EACCES ? "give it and its files to the gateway's user with chown -R"
                                       : "name the folder that `apm2 gateway add` creates");
    callers->dir = mem_strdup(dir);
    callers->inotify_fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (callers->inotify_fd >= 0)
        loop_add_fd(server->env->loop, callers->inotify_fd, POLLIN,
                    (struct loop_fn){on_change, server});
    else
        LOG_WARN("no_inotify", F_STR("detail", strerror(errno)),
                 F_STR("hint", "a change of the callers takes up to a second"));
    look(server);
    return APM_OK;
}

void callers_stop(struct server *server)
{
    struct callers *callers = &server->callers;

    if (callers->dir == nullptr)
        return;
    timer_cancel(&callers->timer);
    while (callers->n > 0)
        drop_caller(&callers->list[--callers->n]);
    tokens_follow_callers(server);
    callers_collect(callers, true);
    if (callers->inotify_fd >= 0) {
        loop_remove_fd(server->env->loop, callers->inotify_fd);
        (void)close(callers->inotify_fd);
    }
    free(callers->dir);
    callers->dir = nullptr;
}
