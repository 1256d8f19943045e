#include "services/cli/ops/host/host_upgrade.h"

#include <stdio.h>
#include <unistd.h>

#include "common/platform/conf/conf_value.h"
#include "common/platform/db/migrate.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/health/work.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/ops/host/host_setup.h"
#include "services/cli/ops/host/host_start.h"

constexpr unsigned ANSWER_MS = 2000;
constexpr unsigned PAUSE_MS = 100;
constexpr unsigned RETURN_MS = 120000;
constexpr unsigned LOCK_MS = 30000;

/* The validator that was upgraded before this one may have come back a moment ago. */
constexpr unsigned TURN_MS = 10000;

/* ---- what runs ---- */

/* The kernel notes it in the name of a program whose file is gone. Who may not read that name has
 * to assume so. */
static bool is_replaced(json_int_t pid)
{
    static const char mark[] = " (deleted)";
    char link[64], path[CLUSTER_PATH_MAX];

    (void)snprintf(link, sizeof(link), "/proc/%lld/exe", (long long)pid);
    ssize_t n = readlink(link, path, sizeof(path));
    size_t size = sizeof(mark) - 1;
    return n < (ssize_t)size || memcmp(path + n - size, mark, size) == 0;
}

static bool is_any_replaced(const json_t *state)
{
    const json_t *node = json_array_get(json_object_get(state, "nodes"), 0), *service = nullptr;
    bool is_any = is_replaced(json_integer_value(json_object_get(state, "pid")));
    size_t i = 0;

    json_array_foreach(json_object_get(node, "services"), i, service)
    {
        json_int_t pid = json_integer_value(json_object_get(service, "pid"));
        is_any = is_any || (pid != 0 && is_replaced(pid));
    }
    return is_any;
}

/* Whether apm2d or one of its services still runs a program whose file was replaced. */
static enum apm_err check_due(const struct cluster_node *node, bool *ret_is_due,
                              struct command_error *ret_error)
{
    json_t *state = nullptr;
    enum apm_err err = watcher_request(node->run_dir, "status", nullptr, &state, ret_error);

    if (err == APM_ERR_UNREACHABLE)
        command_hint(ret_error, "%-s", cluster_remedy(node, REMEDY_START).text);
    if (err == APM_OK)
        *ret_is_due = is_any_replaced(state);
    json_decref(state);
    return err;
}

/* ---- whether the cluster can do without it, and has it back ---- */

/* nullptr: its consensus does not answer. */
static json_t *status_of(const struct cluster_node *node, struct command_error *ret_error)
{
    json_t *status = nullptr, *args = json_pack("{s:b}", "verbose", 1);
    const struct question question = {.verb = "status", .args = args, .timeout_ms = ANSWER_MS};
    enum apm_err err = ask_one(node, &question, &status, ret_error);

    json_decref(args);
    return err == APM_OK ? status : nullptr;
}

/* For this long, a validator that has failed may still count as working. */
static uint64_t notice_ms(const json_t *status)
{
    return status == nullptr
               ? 0
               : work_idle_ms(json_u64(json_object_get(status, "timeouts"), "round_timeout_ms"));
}

/* The node decides (common/pure/health/work.h). One of version 0.5.0 only says how many work. */
static bool is_needed(const json_t *status)
{
    const json_t *can_stop = json_object_get(status, "can_stop");

    if (strcmp(json_text(status, "seat"), "validator") != 0 || !json_flag(status, "quorum_met"))
        return false;
    return can_stop != nullptr
               ? json_is_false(can_stop)
               : json_u64(status, "active_validators") <= json_u64(status, "quorum_threshold");
}

/* Returns once the other validators are a quorum without this one, or there is none to lose.
 * ret_n_working: how many validators work now. UNHEALTHY: this one is needed. */
static enum apm_err await_turn(const struct cluster_node *node, uint64_t *ret_n_working,
                               struct command_error *ret_error)
{
    uint64_t began_ms = clock_mono_ms(), deadline_ms = began_ms + TURN_MS;

    for (;;) {
        struct command_error ignored = {0};
        json_t *status = status_of(node, &ignored);
        uint64_t n_working = json_u64(status, "active_validators");
        bool is_free = !is_needed(status);
        bool is_sure = clock_mono_ms() > began_ms + notice_ms(status);
        json_decref(status);
        if (is_free && is_sure) {
            *ret_n_working = n_working;
            return APM_OK;
        }
        if (!is_free && clock_mono_ms() > deadline_ms) {
            (void)command_fail(ret_error, APM_ERR_UNHEALTHY,
                               "%llu validators work, and the others are no quorum without %s: it "
                               "goes on with its old version",
                               (unsigned long long)n_working, node->name);
            command_hint(ret_error, "apm2 node can-stop  # once it can: apm2 node upgrade");
            return ret_error->err;
        }
        clock_sleep_ms(PAUSE_MS);
    }
}

static enum apm_err not_back(const struct cluster_node *node, const json_t *status,
                             const struct command_error *silence, struct command_error *ret_error)
{
    const json_t *reason = json_array_get(json_object_get(status, "reasons"), 0);

    (void)command_fail(ret_error, APM_ERR_UNHEALTHY, "%s does not take part again yet: %s",
                       node->name,
                       status == nullptr ? silence->message : json_text(reason, "text"));
    command_hint(ret_error, "%-s", cluster_remedy(node, REMEDY_LOG).text);
    return ret_error->err;
}

/* Returns once this node sees that many validators work, itself included. */
static enum apm_err await_return(const struct cluster_node *node, uint64_t n_working,
                                 uint64_t timeout_ms, struct command_error *ret_error)
{
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
    enum apm_err err = APM_OK;

    for (bool is_back = false; !is_back && err == APM_OK;) {
        struct command_error silence = {0};
        json_t *status = status_of(node, &silence);
        is_back = status != nullptr && json_flag(status, "quorum_met") &&
                  json_u64(status, "active_validators") >= n_working;
        if (!is_back && clock_mono_ms() > deadline_ms)
            err = not_back(node, status, &silence, ret_error);
        json_decref(status);
        if (!is_back)
            clock_sleep_ms(PAUSE_MS);
    }
    return err;
}

/* ---- the upgrade ---- */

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
    enum apm_err err = await_turn(node, ret_n_working, error);
    if (err == APM_OK)
        err = migrate(conf, error);
    return err == APM_OK ? host_restart(error) : err;
}

enum apm_err host_upgrade(const struct target *target, struct cluster_node *ret_node,
                          bool *ret_was_due, struct command_error *ret_error)
{
    const struct target host = host_target(target);
    struct conf *conf = nullptr;
    uint64_t n_working = 0;

    enum apm_err err = node_conf_open(&host, ret_node, &conf, ret_error);
    if (err == APM_OK)
        err = check_due(ret_node, ret_was_due, ret_error);
    if (err == APM_OK && *ret_was_due)
        err = upgrade(ret_node, conf, &n_working, ret_error);
    if (err == APM_OK)
        err = await_return(ret_node, n_working, target_timeout(target, RETURN_MS), ret_error);
    conf_destroy(&conf);
    return err;
}
