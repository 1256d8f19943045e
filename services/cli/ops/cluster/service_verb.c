#include "services/cli/ops/cluster/service_verb.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/service/program.h"
#include "services/cli/ops/cluster/service_advice.h"
#include "services/cli/ops/cluster/watcher_client.h"

constexpr unsigned VERB_TIMEOUT_MS = 30000;
constexpr unsigned PAUSE_MS = 20;
constexpr unsigned STAYS_UP_MS = 1000;

static const char *verb_text(enum service_verb verb)
{
    switch (verb) {
    case SERVICE_START:
        return "start";
    case SERVICE_STOP:
        return "stop";
    case SERVICE_RESTART:
        return "restart";
    }
    return "";
}

const char *service_verb_done(enum service_verb verb)
{
    switch (verb) {
    case SERVICE_START:
        return "up";
    case SERVICE_STOP:
        return "stopped";
    case SERVICE_RESTART:
        return "restarted";
    }
    return "";
}

static const char *apm2d_dir(const struct cluster *cluster)
{
    return cluster->dir[0] != 0 ? cluster->dir : cluster->nodes[0].run_dir;
}

static enum apm_err request(const struct cluster *cluster, const char *verb, const json_t *args,
                            json_t **ret_state, struct command_error *error)
{
    if (cluster->nodes[0].run_dir[0] == 0) {
        (void)command_fail(error, APM_ERR_UNREACHABLE, "the nodes of %s run on other hosts",
                           cluster->name);
        command_hint(error, "type it on the host of the node that you mean");
        return error->err;
    }
    enum apm_err err = watcher_request(apm2d_dir(cluster), verb, args, ret_state, error);
    if (err == APM_ERR_UNREACHABLE && cluster_host_of(&cluster->nodes[0]) == HOST_CONTAINER)
        command_hint(error,
                     "# each service has a container of its own: ask docker-compose or kubectl");
    else if (err == APM_ERR_UNREACHABLE)
        command_hint(error, "%-s", cluster_remedy(&cluster->nodes[0], REMEDY_START).text);
    return err;
}

enum apm_err service_state(const struct cluster *cluster, json_t **ret_state,
                           struct command_error *ret_error)
{
    return request(cluster, "status", nullptr, ret_state, ret_error);
}

/* ---- which services are meant ---- */

static enum apm_err no_service(const char *name, struct command_error *error)
{
    char names[256] = "";
    size_t size = 0;
    for (enum node_service i = 0; i < NODE_SERVICE_END && size < sizeof(names); i++) {
        int n = snprintf(names + size, sizeof(names) - size, "%s%s", i > 0 ? ", " : "",
                         node_service_name(i));
        size += n > 0 ? (size_t)n : 0;
    }
    (void)command_fail(error, APM_ERR_USAGE, "no service \"%s\"; there are %s", name, names);
    command_hint(error, "apm2 service list");
    return APM_ERR_USAGE;
}

static enum apm_err choose_services(struct word_list services, struct service_task *task,
                                    struct command_error *error)
{
    for (uint32_t i = 0; i < services.n; i++) {
        enum node_service service = node_service_find(services.list[i]);
        if (service == NODE_SERVICE_END)
            return no_service(services.list[i], error);
        task->services[task->n++].name = node_service_name(service);
    }
    for (enum node_service i = 0; i < NODE_SERVICE_END && services.n == 0; i++)
        task->services[task->n++].name = node_service_name(i);
    return APM_OK;
}

/* Nobody means to stop all validators of a cluster at once. */
static enum apm_err choose_node(const char *name, struct word_list services,
                                struct service_task *task, struct command_error *error)
{
    const struct cluster *cluster = &task->cluster;

    if (name != nullptr && cluster_index_of(cluster, name) == cluster->n)
        return cluster_no_node(cluster, name, error);
    if (name == nullptr && cluster->n > 1) {
        (void)command_fail(error, APM_ERR_USAGE, "cluster %s has %u nodes: name one with --node",
                           cluster->name, cluster->n);
        command_hint(error, "apm2 service %s%-s --node %s", verb_text(task->verb),
                     services.n > 0 ? advice(" %s", services.list[0]).text : "",
                     cluster->nodes[0].name);
        return APM_ERR_USAGE;
    }
    task->node = name != nullptr ? name : cluster->nodes[0].name;
    return APM_OK;
}

/* ---- before, and until it is so ---- */

static json_int_t pid_of(const json_t *entry)
{
    return json_integer_value(json_object_get(entry, "pid"));
}

static enum apm_err ask_for_it(struct service_task *task, struct command_error *error)
{
    json_t *state = nullptr, *names = json_array();
    enum apm_err err = service_state(&task->cluster, &state, error);
    for (uint32_t i = 0; i < task->n && err == APM_OK; i++) {
        const char *name = task->services[i].name;
        task->services[i].old_pid = pid_of(watcher_service(state, task->node, name));
        (void)json_array_append_new(names, json_string(name));
    }
    json_decref(state);
    json_t *args = json_pack("{s:[s], s:o}", "nodes", task->node, "services", names);
    if (err == APM_OK)
        err = request(&task->cluster, verb_text(task->verb), args, nullptr, error);
    json_decref(args);
    if (err == APM_ERR_REJECTED && task->cluster.dir[0] != 0)
        command_hint(error, "apm2 dev restart %s", task->node);
    return err;
}

static enum apm_err given_up(const struct service_task *task, const json_t *entry,
                             struct command_error *error)
{
    const char *name = json_text(entry, "service"), *last = json_text(entry, "last_exit");
    (void)command_fail(error, APM_ERR_UNHEALTHY, "%s: %s is %s (%s)", task->node, name,
                       json_text(entry, "state"), last);
    enum host_kind host = cluster_host_of(&task->cluster.nodes[0]);
    command_hint(error, "%-s", service_remedy(host, name, task->node, last).text);
    return APM_ERR_UNHEALTHY;
}

/* One that finds its database or its files unusable is up for a moment first. */
static bool is_done(const struct service_task *task, uint32_t i, const json_t *entry)
{
    bool is_up =
        strcmp(json_text(entry, "state"), "up") == 0 && json_u64(entry, "up_ms") >= STAYS_UP_MS;
    switch (task->verb) {
    case SERVICE_START:
        return is_up;
    case SERVICE_STOP:
        return pid_of(entry) == 0;
    case SERVICE_RESTART:
        return is_up && pid_of(entry) != task->services[i].old_pid;
    }
    return false;
}

/* True: all services have reached the requested state. */
static enum apm_err look(struct service_task *task, bool *ret_all, struct command_error *error)
{
    json_t *state = nullptr;
    bool all = true;
    enum apm_err err = service_state(&task->cluster, &state, error);
    for (uint32_t i = 0; i < task->n && err == APM_OK; i++) {
        const json_t *entry = watcher_service(state, task->node, task->services[i].name);
        const char *word = json_text(entry, "state");
        if (strcmp(word, "failed") == 0 || strcmp(word, "fenced") == 0)
            err = given_up(task, entry, error);
        if (task->services[i].elapsed_ms == 0 && is_done(task, i, entry)) {
            task->services[i].elapsed_ms = clock_mono_ms() - task->began_ms + 1;
            task->services[i].pid = pid_of(entry);
        }
        all = all && task->services[i].elapsed_ms > 0;
    }
    json_decref(state);
    if (err == APM_OK)
        *ret_all = all;
    return err;
}

static enum apm_err wait_for_it(struct service_task *task, struct command_error *error)
{
    for (bool is_all = false;;) {
        enum apm_err err = look(task, &is_all, error);
        if (err != APM_OK || is_all)
            return err;
        if (clock_mono_ms() > task->began_ms + task->timeout_ms) {
            (void)command_fail(error, APM_ERR_TIMED_OUT, "not %s after %llu s",
                               service_verb_done(task->verb),
                               (unsigned long long)(task->timeout_ms / 1000));
            command_hint(error, "apm2 service list --node %s", task->node);
            return APM_ERR_TIMED_OUT;
        }
        clock_sleep_ms(PAUSE_MS);
    }
}

enum apm_err service_verb_do(const struct target *target, enum service_verb verb,
                             struct word_list services, struct service_task *ret_task,
                             struct command_error *ret_error)
{
    *ret_task = (struct service_task){.verb = verb,
                                      .began_ms = clock_mono_ms(),
                                      .timeout_ms = target_timeout(target, VERB_TIMEOUT_MS)};
    if (choose_services(services, ret_task, ret_error) != APM_OK ||
        cluster_open(target, &ret_task->cluster, ret_error) != APM_OK ||
        choose_node(target->node, services, ret_task, ret_error) != APM_OK ||
        ask_for_it(ret_task, ret_error) != APM_OK)
        return ret_error->err;
    return wait_for_it(ret_task, ret_error);
}
