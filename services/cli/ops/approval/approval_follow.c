#include "services/cli/ops/approval/approval_follow.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/outage_note.h"

constexpr int TICK_MS = 250;
constexpr unsigned TIMEOUT_MS = 30000;
/* Everything is read again this often, also without news. */
constexpr unsigned LOOK_MS = 30000;
constexpr unsigned RETRY_MS = 2000;
/* One for each policy that a namespace can have, and one for the changes of policies. */
constexpr unsigned WATCHES_MAX = 257;

/* The watches only say when to read the list again, so one that fails loses nothing. */
struct watcher {
    const struct approval_inbox *inbox;
    struct session *reading;
    struct apm2_approval_task task;
    json_t *told;    /* the digests of the requests that waited at the last look, by id */
    json_t *watched; /* the prefixes that have a watch */
    struct apm2_watch *watches[WATCHES_MAX];
    uint32_t n_watches;
    struct outage_note outage;
};

static void close_watches(struct watcher *watcher)
{
    while (watcher->n_watches > 0)
        apm2_watch_close(&watcher->watches[--watcher->n_watches]);
    (void)json_object_clear(watcher->watched);
}

/* False: the prefix has a watch already. */
static bool add_watch(struct watcher *watcher, const char *prefix, const char *types)
{
    const struct apm2_watch_options options = {
        .size = sizeof(options), .space = watcher->task.space, .prefix = prefix, .types = types};

    if (json_object_get(watcher->watched, prefix) != nullptr || watcher->n_watches == WATCHES_MAX)
        return false;
    if (apm2_watch_records(watcher->reading->library, &options,
                           &watcher->watches[watcher->n_watches], nullptr)) {
        watcher->n_watches++;
        (void)json_object_set_new(watcher->watched, prefix, json_true());
    }
    return true;
}

static void hand_on(const struct watcher *watcher, json_t *listed)
{
    struct apm2_approval_task task = watcher->task;
    json_t *approval = nullptr;

    task.verb = APM2_APPROVAL_GET; /* only this has the reasons */
    task.id = json_text(listed, "id");
    if (json_u64(listed, "yes") + json_u64(listed, "no") == 0 ||
        approval_call_in(watcher->reading->library, &task, &approval, &(struct command_error){0}) !=
            APM_OK)
        approval = json_incref(listed);
    watcher->inbox->take(approval);
    json_decref(approval);
}

static enum apm_err tell_new(struct watcher *watcher, struct command_error *error)
{
    json_t *body = nullptr;

    if (approval_call_in(watcher->reading->library, &watcher->task, &body, error) != APM_OK)
        return error->err;
    json_t *waiting = json_object(), *all = json_object_get(body, "approvals");
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *approval = json_array_get(all, i), *digest = json_object_get(approval, "digest");
        if (!json_flag(approval, "waits_for_me"))
            continue;
        (void)json_object_set(waiting, json_text(approval, "id"), digest);
        if (!json_equal(json_object_get(watcher->told, json_text(approval, "id")), digest))
            hand_on(watcher, approval);
    }
    json_decref(watcher->told);
    watcher->told = waiting;
    json_decref(body);
    return APM_OK;
}

/* False: a watch is missing or has only just been opened, so news may have been missed. */
static bool watch_policies(struct watcher *watcher)
{
    struct apm2_approval_task task = watcher->task;
    json_t *body = nullptr;
    bool is_whole = !add_watch(
        watcher, "", "SchemaRegistered,SchemaDefined,CapabilityRevoked,CapabilityAmended");

    task.verb = APM2_APPROVAL_POLICIES;
    is_whole &= approval_call_in(watcher->reading->library, &task, &body,
                                 &(struct command_error){0}) == APM_OK;
    const json_t *policies = json_object_get(body, "policies");
    for (size_t i = 0; i < json_array_size(policies); i++)
        is_whole &= !add_watch(watcher, json_text(json_array_get(policies, i), "prefix"), nullptr);
    json_decref(body);
    return is_whole;
}

static bool has_news(struct watcher *watcher)
{
    const struct apm2_item *item = nullptr;
    bool has_item = false;

    for (uint32_t i = 0; i < watcher->n_watches; i += item == nullptr) {
        if (!apm2_watch_next(watcher->watches[i], 0, &item, nullptr)) {
            close_watches(watcher);
            return true;
        }
        has_item |= item != nullptr;
    }
    return has_item;
}

/* False: the caller wants no more. */
static bool await_news(struct watcher *watcher, uint64_t longest_ms)
{
    const uint64_t until_ms = clock_mono_ms() + longest_ms;

    do {
        if (!watcher->inbox->pause(TICK_MS))
            return false;
        if (outage_note_is_due(&watcher->outage, watcher->reading->library))
            outage_note_print(&watcher->outage);
    } while (!has_news(watcher) && clock_mono_ms() < until_ms);
    return true;
}

static void follow(struct watcher *watcher, struct command_error *error)
{
    bool is_out = false;

    while (await_news(watcher, !is_out && watch_policies(watcher) ? LOOK_MS : RETRY_MS)) {
        const enum apm_err err = tell_new(watcher, error);
        if (err == APM_ERR_DENIED || err == APM_ERR_NOT_FOUND || err == APM_ERR_CORRUPT)
            return;
        if (is_out != (err != APM_OK))
            tell_warning("the cluster %s",
                         is_out ? "answers again" : "does not answer; still trying");
        is_out = err != APM_OK;
        *error = (struct command_error){0};
    }
}

enum apm_err approval_follow(const struct target *target, const struct approval_inbox *inbox,
                             struct command_error *ret_error)
{
    struct watcher watcher = {.inbox = inbox,
                              .task = {.verb = APM2_APPROVAL_LIST,
                                       .space = target->space,
                                       .policy = inbox->policy,
                                       .timeout_ms = target_timeout(target, TIMEOUT_MS)},
                              .watched = json_object()};

    if (session_open(target, nullptr, &watcher.reading, ret_error) == APM_OK &&
        tell_new(&watcher, ret_error) == APM_OK && inbox->pause != nullptr)
        follow(&watcher, ret_error);
    close_watches(&watcher);
    json_decref(watcher.told);
    json_decref(watcher.watched);
    return ret_error->err;
}
