#include "services/cli/ops/dev/dev_wait.h"

#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/service/program.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/process.h"
#include "services/cli/ops/cluster/service_advice.h"
#include "services/cli/ops/cluster/watcher_client.h"

constexpr unsigned PAUSE_MS = 100;
constexpr unsigned STATUS_TIMEOUT_MS = 1000;
/* What one look and its pause count as waiting. A machine that was suspended in between has not let
 * the nodes run, either. */
constexpr unsigned LOOK_MS_MAX = 5000;
/* Evidence or a slow minute spoils the verdict for longer than a start should wait. */
constexpr unsigned VERDICT_PATIENCE_MS = 3000;

struct node_sight {
    bool is_wanted;
    bool is_stopped;                 /* somebody did that on purpose: nobody waits for it */
    bool is_up;                      /* its validator */
    bool are_others_up;              /* its other services, but those somebody stopped */
    bool is_healthy;                 /* the verdict of `consensus status` */
    uint64_t n_validators, n_active; /* as it sees them */
    uint64_t height;
    uint64_t epoch; /* 0: it does not answer */
    char word[64];  /* its state, for the report when the wait times out */
    char why[160];  /* it is not healthy */
};

static enum apm_err given_up(const struct cluster_node *node, const json_t *service,
                             struct command_error *error)
{
    char path[CLUSTER_PATH_MAX + 64], tail[700];
    (void)snprintf(path, sizeof(path), "%s/log/%.40s.log", node->dir,
                   json_text(service, "service"));
    process_log_tail(path, 4, tail, sizeof(tail));
    (void)command_fail(error, APM_ERR_UNHEALTHY, "%s: %s is %s (%s); its log ends:", node->name,
                       json_text(service, "service"), json_text(service, "state"),
                       json_text(service, "last_exit"));
    error->causes = json_array();
    for (char *rest = tail; rest != nullptr && *rest != 0;)
        (void)json_array_append_new(error->causes, json_string(strsep(&rest, "\n")));
    if (service_found_damage(json_text(service, "service"), json_text(service, "last_exit")))
        command_hint(error, "apm2 --node %s ledger repair", node->name);
    else if (service_is_too_old(json_text(service, "last_exit")))
        command_hint(error, SAY_INSTALL_NEWER);
    else
        command_hint(error, "apm2 dev logs %s; then apm2 dev restart %s", node->name, node->name);
    return APM_ERR_UNHEALTHY;
}

/* Another start will end like the last one. */
static bool is_in_vain(const json_t *service)
{
    return strcmp(json_text(service, "state"), "waiting") == 0 &&
           service_found_damage(json_text(service, "service"), json_text(service, "last_exit"));
}

/* What the watcher sees of one node. */
static enum apm_err look_at_processes(const struct cluster_node *node, const json_t *entry,
                                      struct node_sight *sight, struct command_error *error)
{
    size_t i = 0;
    json_t *service = nullptr;
    bool is_stopped = strcmp(json_text(entry, "want"), "down") == 0;
    *sight = (struct node_sight){
        .is_wanted = !is_stopped, .is_stopped = is_stopped, .are_others_up = true};
    (void)snprintf(sight->word, sizeof(sight->word), "starting");
    json_array_foreach(json_object_get(entry, "services"), i, service)
    {
        const char *state = json_text(service, "state");
        if (strcmp(state, "failed") == 0 || strcmp(state, "fenced") == 0 || is_in_vain(service))
            return given_up(node, service, error);
        if (strcmp(json_text(service, "service"), "consensus") == 0)
            sight->is_up = strcmp(state, "up") == 0;
        else if (strcmp(state, "starting") == 0 || strcmp(state, "waiting") == 0 ||
                 strcmp(state, "hung") == 0)
            sight->are_others_up = false;
    }
    return APM_OK;
}

static bool has_text(const json_t *list, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        if (item != nullptr && strcmp(item, text) == 0)
            return true;
    }
    return false;
}

/* The verdict learns of the other services from the exporter, a second or two late. Until then it
 * may be "healthy" only to turn "degraded". */
static bool are_services_judged(const json_t *entry, const json_t *status)
{
    const json_t *ready = json_object_get(status, "ready_services"), *service = nullptr;
    bool has_exporter = false, are_ready = true;
    size_t i = 0;

    json_array_foreach(json_object_get(entry, "services"), i, service)
    {
        const char *name = json_text(service, "service");
        if (strcmp(json_text(service, "state"), "up") != 0)
            continue;
        enum node_service which = node_service_find(name);
        if (which == NODE_SERVICE_METRICS_EXPORTER)
            has_exporter = true;
        else if (which != NODE_SERVICE_CONSENSUS && which != NODE_SERVICE_END)
            are_ready = are_ready && has_text(ready, name);
    }
    return are_ready || !has_exporter;
}

/* What it says itself. */
static void look_at_health(const struct cluster_node *node, const json_t *entry,
                           struct node_sight *sight)
{
    const struct question question = {.verb = "status", .timeout_ms = STATUS_TIMEOUT_MS};
    struct command_error ignored = {0};
    json_t *status = nullptr;
    if (!sight->is_up || ask_one(node, &question, &status, &ignored) != APM_OK)
        return;
    const char *health = json_text(status, "health");
    sight->is_healthy = strcmp(health, "healthy") == 0;
    sight->are_others_up = sight->are_others_up && are_services_judged(entry, status);
    sight->n_active = (uint64_t)json_integer_value(json_object_get(status, "active_validators"));
    sight->n_validators = (uint64_t)json_integer_value(json_object_get(status, "validator_count"));
    sight->height = (uint64_t)json_integer_value(json_object_get(status, "height"));
    sight->epoch = (uint64_t)json_integer_value(json_object_get(status, "epoch"));
    (void)snprintf(sight->word, sizeof(sight->word), "%s at %llu%s", health,
                   (unsigned long long)sight->height,
                   sight->are_others_up ? "" : ", services starting");
    const json_t *reason = json_array_get(json_object_get(status, "reasons"), 0);
    (void)snprintf(sight->why, sizeof(sight->why), "%s", json_text(reason, "text"));
    json_decref(status);
}

static bool is_listed(const json_t *validators, const char *id)
{
    size_t i = 0;
    json_t *row = nullptr;
    json_array_foreach((json_t *)(uintptr_t)validators, i, row)
    {
        if (strcmp(json_text(row, "id"), id) == 0)
            return true;
    }
    return false;
}

/* Nobody waits for nodes that are no validators, or none any more. Who knows the newest epoch says
 * which. */
static void leave_out_others(const struct cluster *cluster, struct node_sight *sights)
{
    const struct question question = {.verb = "validators", .timeout_ms = STATUS_TIMEOUT_MS};
    struct command_error ignored = {0};
    json_t *body = nullptr;
    uint32_t newest = 0;

    for (uint32_t i = 0; i < cluster->n; i++)
        newest = sights[i].epoch > sights[newest].epoch ? i : newest;
    if (newest == cluster->n || sights[newest].epoch == 0 ||
        ask_one(&cluster->nodes[newest], &question, &body, &ignored) != APM_OK)
        return;
    const json_t *validators = json_object_get(body, "validators");
    for (uint32_t i = 0; i < cluster->n; i++) {
        bool is_validator = is_listed(validators, cluster->nodes[i].name);
        sights[i].is_wanted = sights[i].is_wanted && is_validator;
        sights[i].is_stopped = sights[i].is_stopped && is_validator;
    }
    json_decref(body);
}

static uint64_t count_stopped(const struct node_sight *sights, uint32_t n)
{
    uint64_t n_stopped = 0;
    for (uint32_t i = 0; i < n; i++)
        n_stopped += sights[i].is_stopped;
    return n_stopped;
}

/* All its services run, and it sees every validator working that was not stopped on purpose. */
static bool is_ready(const struct node_sight *sight, uint64_t n_stopped)
{
    return sight->epoch != 0 && sight->n_active + n_stopped >= sight->n_validators &&
           sight->are_others_up;
}

static bool are_well(const struct node_sight *sights, uint32_t n)
{
    uint64_t height = 0, n_stopped = count_stopped(sights, n);
    bool has_height = false;
    for (uint32_t i = 0; i < n; i++) {
        if (!sights[i].is_wanted)
            continue;
        if (!is_ready(&sights[i], n_stopped) || (has_height && sights[i].height != height))
            return false;
        height = sights[i].height;
        has_height = true;
    }
    return true;
}

/* With a validator that was stopped on purpose, no verdict can be "healthy". */
static bool is_verdict_final(const struct node_sight *sights, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++)
        if (sights[i].is_wanted && !sights[i].is_healthy)
            return count_stopped(sights, n) > 0;
    return true;
}

/* Progress counts nodes and leaves out their health: until a quorum has started, every node is
 * "critical", which is normal here. */
static void describe(const struct cluster *cluster, const struct node_sight *sights, char *out,
                     size_t capacity)
{
    uint64_t n_stopped = count_stopped(sights, cluster->n);
    uint32_t n_wanted = 0, n_running = 0, n_ready = 0;

    for (uint32_t i = 0; i < cluster->n; i++) {
        n_wanted += sights[i].is_wanted;
        n_running += sights[i].is_wanted && sights[i].epoch != 0;
        n_ready += sights[i].is_wanted && is_ready(&sights[i], n_stopped);
    }
    (void)snprintf(out, capacity, "%u of %u nodes running, %u ready", n_running, n_wanted, n_ready);
}

static enum apm_err give_up(const struct cluster *cluster, const struct node_sight *sights,
                            uint64_t timeout_ms, struct command_error *ret_error)
{
    char nodes[900];
    size_t size = 0;

    nodes[0] = 0;
    for (uint32_t i = 0; i < cluster->n && size < sizeof(nodes); i++) {
        const struct node_sight *sight = &sights[i];
        if (!sight->is_wanted)
            continue;
        int n = snprintf(nodes + size, sizeof(nodes) - size, "\n%s %s%s%s", cluster->nodes[i].name,
                         sight->word, sight->why[0] != 0 ? ": " : "", sight->why);
        size += n > 0 ? (size_t)n : 0;
    }
    (void)command_fail(ret_error, APM_ERR_UNHEALTHY, "not healthy after %llu s:%s",
                       (unsigned long long)(timeout_ms / 1000), nodes);
    command_hint(ret_error, "apm2 consensus status");
    return APM_ERR_UNHEALTHY;
}

/* On a busy machine, apm2d may be silent for some seconds while it starts the nodes. */
static enum apm_err ask_watcher(const char *dir, uint64_t timeout_ms, json_t **ret_state,
                                struct command_error *error)
{
    const uint64_t deadline_ms = clock_mono_ms() + timeout_ms;

    for (;;) {
        const enum apm_err err = watcher_ask(dir, "status", (struct word_list){}, ret_state, error);
        if (err != APM_ERR_TIMED_OUT || clock_mono_ms() > deadline_ms)
            return err;
        *error = (struct command_error){};
        clock_sleep_ms(PAUSE_MS);
    }
}

static enum apm_err look(const struct cluster *cluster, uint64_t timeout_ms,
                         struct node_sight *sights, struct command_error *error)
{
    json_t *state = nullptr;
    enum apm_err err = ask_watcher(cluster->dir, timeout_ms, &state, error);
    const json_t *nodes = json_object_get(state, "nodes");
    for (uint32_t i = 0; err == APM_OK && i < cluster->n; i++) {
        err = look_at_processes(&cluster->nodes[i], json_array_get(nodes, i), &sights[i], error);
        if (err == APM_OK)
            look_at_health(&cluster->nodes[i], json_array_get(nodes, i), &sights[i]);
    }
    if (err == APM_OK)
        leave_out_others(cluster, sights);
    json_decref(state);
    return err;
}

/* Ctrl-C ends the waiting, not the nodes: who presses it is told so. */
static void pause_or_leave(const struct cluster *cluster, const sigset_t *interrupt)
{
    if (sigtimedwait(interrupt, nullptr, &(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}) !=
        SIGINT)
        return;
    tell_progress_end();
    tell_warning("%s", advice("the nodes go on without this command\n"
                              "next: apm2 --cluster %s dev status | apm2 --cluster %s dev down",
                              cluster->dir, cluster->dir)
                           .text);
    (void)sigprocmask(SIG_UNBLOCK, interrupt, nullptr);
    (void)raise(SIGINT);
}

static enum apm_err wait_healthy(const struct cluster *cluster, uint64_t timeout_ms,
                                 const sigset_t *interrupt, struct command_error *ret_error)
{
    struct node_sight sights[VALIDATORS_MAX];
    char line[64], last[64] = "";
    uint64_t looked_ms = clock_mono_ms(), waited_ms = 0, well_ms = CLOCK_NEVER;
    for (;;) {
        enum apm_err err = look(cluster, timeout_ms - waited_ms, sights, ret_error);
        if (err != APM_OK)
            return err;
        describe(cluster, sights, line, sizeof(line));
        if (strcmp(line, last) != 0)
            tell_progress("%s", line);
        memcpy(last, line, sizeof(last));
        bool is_well = are_well(sights, cluster->n);
        well_ms = is_well && waited_ms < well_ms ? waited_ms : well_ms;
        if (is_well &&
            (is_verdict_final(sights, cluster->n) || waited_ms >= well_ms + VERDICT_PATIENCE_MS ||
             waited_ms + VERDICT_PATIENCE_MS > timeout_ms)) {
            tell_progress_end();
            return APM_OK;
        }
        uint64_t now_ms = clock_mono_ms(), took_ms = now_ms - looked_ms;
        waited_ms += took_ms < LOOK_MS_MAX ? took_ms : LOOK_MS_MAX;
        looked_ms = now_ms;
        if (waited_ms > timeout_ms) {
            tell_progress_end();
            return give_up(cluster, sights, timeout_ms, ret_error);
        }
        pause_or_leave(cluster, interrupt);
    }
}

enum apm_err dev_wait_healthy(const struct cluster *cluster, uint64_t timeout_ms,
                              struct command_error *ret_error)
{
    sigset_t interrupt, before;

    (void)sigemptyset(&interrupt);
    (void)sigaddset(&interrupt, SIGINT);
    (void)sigprocmask(SIG_BLOCK, &interrupt, &before);
    enum apm_err err = wait_healthy(cluster, timeout_ms, &interrupt, ret_error);
    (void)sigprocmask(SIG_SETMASK, &before, nullptr);
    return err;
}

enum apm_err dev_wait_started(const struct cluster *cluster, uint32_t index, uint64_t timeout_ms,
                              struct command_error *ret_error)
{
    struct node_sight sights[VALIDATORS_MAX] = {0}, *sight = &sights[index];
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;

    for (;;) {
        json_t *state = nullptr;
        enum apm_err err = ask_watcher(cluster->dir, timeout_ms, &state, ret_error);
        const json_t *entry = json_array_get(json_object_get(state, "nodes"), index);
        if (err == APM_OK)
            err = look_at_processes(&cluster->nodes[index], entry, sight, ret_error);
        if (err == APM_OK)
            look_at_health(&cluster->nodes[index], entry, sight);
        json_decref(state);
        if (err != APM_OK || (sight->epoch != 0 && sight->are_others_up))
            return err;
        if (clock_mono_ms() > deadline_ms)
            return give_up(cluster, sights, timeout_ms, ret_error);
        clock_sleep_ms(PAUSE_MS);
    }
}

static bool is_named(struct word_list names, const char *name)
{
    for (uint32_t i = 0; i < names.n; i++) {
        if (strcmp(names.list[i], name) == 0)
            return true;
    }
    return names.n == 0;
}

static bool has_process(const json_t *node)
{
    size_t i = 0;
    json_t *service = nullptr;
    json_array_foreach(json_object_get(node, "services"), i, service)
    {
        if (json_integer_value(json_object_get(service, "pid")) != 0)
            return true;
    }
    return false;
}

static bool are_down(const char *dir, struct word_list names)
{
    struct command_error ignored = {0};
    json_t *state = nullptr, *node = nullptr;
    size_t i = 0;
    bool down = true;
    if (names.n == 0)
        return !watcher_is_running(dir);
    if (watcher_ask(dir, "status", (struct word_list){}, &state, &ignored) != APM_OK)
        return true;
    json_array_foreach(json_object_get(state, "nodes"), i, node)
    {
        if (is_named(names, json_text(node, "name")) && has_process(node))
            down = false;
    }
    json_decref(state);
    return down;
}

enum apm_err dev_wait_down(const char *dir, struct word_list names, uint64_t timeout_ms,
                           struct command_error *ret_error)
{
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
    while (!are_down(dir, names)) {
        if (clock_mono_ms() > deadline_ms) {
            (void)command_fail(ret_error, APM_ERR_TIMED_OUT, "not down after %llu s",
                               (unsigned long long)(timeout_ms / 1000));
            command_hint(ret_error, "apm2 dev status");
            return APM_ERR_TIMED_OUT;
        }
        clock_sleep_ms(PAUSE_MS);
    }
    return APM_OK;
}
