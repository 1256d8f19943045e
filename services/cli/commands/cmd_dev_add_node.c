#include <stdio.h>

#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/dev/dev_claim.h"
#include "services/cli/dev/dev_create.h"
#include "services/cli/dev/dev_wait.h"
#include "services/cli/gateway/dev_gateway.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned CLAIM_TIMEOUT_MS = 60000;

static enum apm_err add(const char *dir, struct cluster *cluster, struct command_error *error)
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

int cmd_dev_add_node(const struct invocation *invocation)
{
    struct command_error error = {0};
    char dir[CLUSTER_PATH_MAX];
    uint64_t timeout_ms;
    struct cluster cluster;
    struct lock claim;

    enum apm_err err = cluster_dev_current(&invocation->target, dir, &error);
    timeout_ms = target_timeout(&invocation->target, CLAIM_TIMEOUT_MS);
    if (err == APM_OK)
        err = dev_check_version(dir, &error);
    if (err == APM_OK)
        err = dev_claim(dir, timeout_ms, &claim, &error);
    if (err == APM_OK) {
        err = add(dir, &cluster, &error);
        lock_release(&claim);
    }
    if (err == APM_OK && watcher_is_running(dir))
        err = dev_wait_started(&cluster, cluster.n - 1, timeout_ms, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);

    const struct cluster_node *node = &cluster.nodes[cluster.n - 1];
    if (say_is_json(invocation))
        (void)printf("{\"node\": \"%s\", \"address\": \"%s\", \"key_file\": \"%s/keys/%s.pem\"}\n",
                     node->name, node->address, node->dir, node->name);
    else
        (void)printf("%s at %s runs, and waits until T0 approves it\n"
                     "next: apm2 consensus add-validator --id %s --address %s --key-file "
                     "%s/keys/%s.pem --approve-with %s/t0/*.pem\n"
                     "`apm2 --node %s consensus status` then shows how it catches up\n",
                     node->name, node->address, node->name, node->address, node->dir, node->name,
                     cluster.dir, node->name);
    return 0;
}
