#include "services/cli/governance/pausing.h"

#include "common/platform/os/file.h"
#include "common/platform/service/pause_file.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/output/output_json.h"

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

static enum apm_err set(const struct invocation *about, bool is_paused, json_t *done,
                        struct command_error *error)
{
    struct cluster_node node;
    struct conf *conf = nullptr;
    enum apm_err err = node_conf_open(&about->target, &node, &conf, error);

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
    if (!say_is_json(about))
        (void)printf("%s is %s\n", node.name, is_paused ? "paused" : "not paused");
    return APM_OK;
}

int pausing_run(const struct invocation *invocation, bool is_paused)
{
    struct invocation about = *invocation;
    struct command_error error = {0};
    struct cluster cluster = {.n = 1};
    json_t *done = json_array();
    bool is_about_one = invocation->target.node != nullptr || invocation->target.config != nullptr;
    enum apm_err err = is_about_one ? APM_OK : cluster_open(&invocation->target, &cluster, &error);

    for (uint32_t i = 0; i < cluster.n && err == APM_OK; i++) {
        if (!is_about_one)
            about.target.node = cluster.nodes[i].name;
        err = set(&about, is_paused, done, &error);
    }
    json_t *answer = json_pack("{s:b, s:o}", "paused", is_paused, "nodes", done);
    if (err == APM_OK && say_is_json(invocation))
        output_json(answer);
    json_decref(answer);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
