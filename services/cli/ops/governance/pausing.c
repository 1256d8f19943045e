#include "services/cli/ops/governance/pausing.h"

#include "common/platform/os/file.h"
#include "common/platform/service/pause_file.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"

constexpr unsigned ASK_MS = 3000;

/* The node also looks at its pause file again. */
static enum apm_err tell(const struct cluster_node *node, uint64_t hold_ms,
                         struct command_error *error)
{
    json_t *args = json_pack("{s:I}", "hold_ms", (json_int_t)hold_ms), *body = nullptr;
    const struct question question = {.verb = "pause", .args = args, .timeout_ms = ASK_MS};
    enum apm_err err = ask_one(node, &question, &body, error);

    json_decref(body);
    json_decref(args);
    return err;
}

void pausing_hold(const struct target *target, uint64_t hold_ms)
{
    struct command_error ignored = {0};
    struct cluster cluster;

    if (cluster_open(target, &cluster, &ignored) != APM_OK)
        return;
    for (uint32_t i = 0; i < cluster.n; i++)
        (void)tell(&cluster.nodes[i], hold_ms, &ignored);
}

static enum apm_err set(const struct target *target, bool is_paused, json_t *done,
                        struct command_error *error)
{
    struct cluster_node node;
    struct conf *conf = nullptr;
    enum apm_err err = node_conf_open(target, &node, &conf, error);

    if (err != APM_OK)
        return err;
    const char *data_dir = conf_str(conf, SETTING_data_dir);
    err = pause_file_set(data_dir, is_paused);
    if (err != APM_OK)
        (void)command_fail(error, err, "%s: %s", data_dir, file_write_err_text(err));
    conf_destroy(&conf);
    if (err == APM_OK)
        err = tell(&node, 0, error);
    if (err != APM_OK && err != APM_ERR_UNREACHABLE) /* one that is down reads the file later */
        return err;
    json_array_append_new(done, json_string(node.name));
    return APM_OK;
}

enum apm_err pausing_set(const struct target *target, bool is_paused, json_t *done,
                         struct command_error *ret_error)
{
    struct target each = *target;
    struct cluster cluster;

    if (target->node != nullptr || target->config != nullptr)
        return set(target, is_paused, done, ret_error);
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    for (uint32_t i = 0; err == APM_OK && i < cluster.n; i++) {
        each.node = cluster.nodes[i].name;
        err = set(&each, is_paused, done, ret_error);
    }
    return err;
}
