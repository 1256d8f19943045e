#include "services/cli/ops/dev/dev_control.h"

#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/ops/dev/dev_claim.h"
#include "services/cli/ops/dev/dev_create.h"
#include "services/cli/ops/dev/dev_gateway.h"
#include "services/cli/ops/dev/dev_wait.h"

constexpr unsigned PATIENCE_MS = 60000;
constexpr unsigned STATUS_TIMEOUT_MS = 1000;

enum apm_err dev_open(const struct target *target, struct cluster *ret_cluster,
                      struct command_error *ret_error)
{
    char dir[CLUSTER_PATH_MAX];
    const enum apm_err err = cluster_dev_current(target, dir, ret_error);
    return err == APM_OK ? cluster_read(dir, ret_cluster, ret_error) : err;
}

static enum apm_err add_claimed(const char *dir, struct cluster *cluster,
                                struct command_error *error)
{
    struct programs programs;
    enum apm_err err = cluster_read(dir, cluster, error);
    if (err == APM_OK)
        err = programs_find(cluster, &programs, error);
    if (err == APM_OK)
        err = dev_add_node(cluster, &programs, error);
    if (err == APM_OK && dev_gateway_is_on(cluster))
        err = dev_gateway_configure(cluster, error);
    if (err == APM_OK && watcher_is_running(dir))
        err = watcher_request(dir, "add", nullptr, nullptr, error);
    return err;
}

enum apm_err dev_grow(const struct target *target, struct cluster *ret_cluster,
                      struct command_error *ret_error)
{
    const uint64_t timeout_ms = target_timeout(target, PATIENCE_MS);
    char dir[CLUSTER_PATH_MAX];
    struct lock claim;

    if (cluster_dev_current(target, dir, ret_error) != APM_OK ||
        dev_claim(dir, timeout_ms, &claim, ret_error) != APM_OK)
        return ret_error->err;
    const enum apm_err err = add_claimed(dir, ret_cluster, ret_error);
    lock_release(&claim);
    if (err != APM_OK || !watcher_is_running(dir))
        return err;
    return dev_wait_started(ret_cluster, ret_cluster->n - 1, timeout_ms, ret_error);
}

enum apm_err dev_down(const struct target *target, struct word_list names,
                      char ret_dir[CLUSTER_PATH_MAX], struct command_error *ret_error)
{
    if (cluster_dev_current(target, ret_dir, ret_error) != APM_OK ||
        watcher_ask(ret_dir, names.n == 0 ? "down" : "stop", names, nullptr, ret_error) != APM_OK)
        return ret_error->err;
    return dev_wait_down(ret_dir, names, target_timeout(target, PATIENCE_MS), ret_error);
}

enum apm_err dev_restart(const struct target *target, struct word_list names,
                         struct command_error *ret_error)
{
    struct cluster cluster;

    if (dev_open(target, &cluster, ret_error) != APM_OK ||
        watcher_ask(cluster.dir, "restart", names, nullptr, ret_error) != APM_OK)
        return ret_error->err;
    return dev_wait_healthy(&cluster, target_timeout(target, PATIENCE_MS), ret_error);
}

enum apm_err dev_status(const struct cluster *cluster, json_t **ret_state,
                        struct command_error *ret_error)
{
    const struct question question = {.verb = "status", .timeout_ms = STATUS_TIMEOUT_MS};

    if (watcher_ask(cluster->dir, "status", (struct word_list){}, ret_state, ret_error) != APM_OK)
        return ret_error->err;
    json_t *nodes = json_object_get(*ret_state, "nodes");
    for (uint32_t i = 0; i < cluster->n; i++) {
        struct command_error ignored = {0};
        json_t *status = nullptr;
        if (ask_one(&cluster->nodes[i], &question, &status, &ignored) != APM_OK)
            status = json_null();
        (void)json_object_set_new(json_array_get(nodes, i), "consensus", status);
    }
    return APM_OK;
}
