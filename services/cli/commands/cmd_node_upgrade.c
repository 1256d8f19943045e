#include <stdio.h>
#include <unistd.h>

#include "common/platform/db/migrate.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/host/host_setup.h"
#include "services/cli/host/host_start.h"
#include "services/cli/host/host_upgrade.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned RETURN_MS = 120000;
constexpr unsigned LOCK_MS = 30000;

/* Before the restart: the old programs bear the newer tables, and the node is away no longer than
 * it takes to start. */
static enum apm_err migrate(const struct conf *conf, struct command_error *error)
{
    const struct db_console_setup setup = {
        .conninfo = conf_str(conf, SETTING_database),
        .owned_by = conf_str(conf, SETTING_data_dir),
        .program = "apm2-node-upgrade",
        .timeout_ms = LOCK_MS,
        .is_patient = true,
    };
    struct migrate_report report;
    enum apm_err err = db_migrate_by(&setup, nullptr, nullptr, &report);

    if (err != APM_OK) {
        (void)command_fail(error, err, "%s: the node goes on with its old version", report.detail);
        command_hint(error, "apm2 doctor looks at the database; then: apm2 node upgrade");
    }
    return err;
}

static enum apm_err upgrade(const struct cluster_node *node, const struct conf *conf,
                            uint64_t *ret_n_working, struct command_error *error)
{
    if (geteuid() != 0)
        return command_fail(error, APM_ERR_DENIED, "only root can restart the node");
    enum apm_err err = host_upgrade_await_turn(node, ret_n_working, error);
    if (err == APM_OK)
        err = migrate(conf, error);
    return err == APM_OK ? host_restart(error) : err;
}

static int report(const struct invocation *invocation, const char *node, bool was_due)
{
    if (say_is_json(invocation))
        (void)printf("{\"node\": \"%s\", \"version\": \"%s\", \"was_restarted\": %s}\n", node,
                     APM2_VERSION, was_due ? "true" : "false");
    else
        (void)printf("%s runs version %s%s\n", node, APM2_VERSION, was_due ? " now" : " already");
    return 0;
}

int cmd_node_upgrade(const struct invocation *invocation)
{
    const struct invocation host = host_invocation(invocation);
    uint64_t n_working = 0, timeout_ms = target_timeout(&invocation->target, RETURN_MS);
    struct command_error error = {0};
    struct cluster_node node;
    struct conf *conf = nullptr;
    bool is_due = false;

    enum apm_err err = node_conf_open(&host.target, &node, &conf, &error);
    if (err == APM_OK)
        err = host_upgrade_is_due(&node, &is_due, &error);
    if (err == APM_OK && is_due)
        err = upgrade(&node, conf, &n_working, &error);
    if (err == APM_OK)
        err = host_upgrade_await_return(&node, n_working, timeout_ms, &error);
    conf_destroy(&conf);
    return err == APM_OK ? report(invocation, node.name, is_due) : say_error(invocation, &error);
}
