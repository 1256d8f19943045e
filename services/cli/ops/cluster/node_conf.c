#include "services/cli/ops/cluster/node_conf.h"

#include <unistd.h>

#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/programs.h"

static enum apm_err find_node(const struct target *target, struct cluster_node *ret_node,
                              struct command_error *error)
{
    const char *given = target->config;
    if (given != nullptr) {
        *ret_node = (struct cluster_node){.name = ""};
        if (snprintf(ret_node->config, CLUSTER_PATH_MAX, "%s", given) >= (int)CLUSTER_PATH_MAX)
            return command_fail(error, APM_ERR_USAGE, "%s: path too long", given);
        return APM_OK;
    }
    struct cluster cluster;
    enum apm_err err = cluster_open(target, &cluster, error);
    if (err != APM_OK)
        return err;
    const char *name = target->node;
    uint32_t i = name != nullptr ? cluster_index_of(&cluster, name) : 0;
    if (i == cluster.n)
        return cluster_no_node(&cluster, name, error);
    if (cluster.nodes[i].config[0] == 0) {
        (void)command_fail(error, APM_ERR_UNREACHABLE,
                           "%s runs on another host, and its settings are there",
                           cluster.nodes[i].name);
        command_hint(error, "type it on the host of %s (%s)", cluster.nodes[i].name,
                     cluster.nodes[i].address);
        return error->err;
    }
    if (cluster.dir[0] != 0)
        cluster_forget_host();
    *ret_node = cluster.nodes[i];
    return APM_OK;
}

enum apm_err node_conf_open(const struct target *target, struct cluster_node *ret_node,
                            struct conf **ret_conf, struct command_error *ret_error)
{
    enum apm_err err = find_node(target, ret_node, ret_error);
    if (err == APM_OK)
        err = programs_check_path(ret_node->config, ret_error);
    if (err != APM_OK)
        return err;

    struct conf_sources sources = {.file = ret_node->config, .environment = environ};
    struct buf message;
    buf_init(&message, 4096);
    err = conf_read(&sources, ret_conf, &message);
    if (err != APM_OK) {
        (void)command_fail(ret_error, err, "%s",
                           message.size > 0 ? buf_str(&message) : ret_node->config);
        if (err != APM_ERR_DENIED)
            command_hint(ret_error, "correct it, or name another file with --config");
    } else {
        (void)snprintf(ret_node->name, sizeof(ret_node->name), "%s",
                       conf_str(*ret_conf, SETTING_node));
        (void)snprintf(ret_node->run_dir, sizeof(ret_node->run_dir), "%s",
                       conf_str(*ret_conf, SETTING_run_dir));
    }
    buf_release(&message);
    return err;
}

enum apm_err node_conf_read(const struct target *target, struct conf **ret_conf,
                            struct command_error *ret_error)
{
    struct cluster_node node;
    return node_conf_open(target, &node, ret_conf, ret_error);
}

enum apm_err node_conf_genesis(const struct conf *conf, struct genesis **ret_genesis,
                               struct command_error *ret_error)
{
    struct error_detail detail = {""};
    enum apm_err err = genesis_read(conf_str(conf, SETTING_genesis), ret_genesis, &detail);
    return err == APM_OK ? APM_OK : command_fail(ret_error, err, "%s", detail.text);
}

struct db_console_setup node_conf_database(const struct target *target, const struct conf *conf,
                                           const char *program)
{
    return (struct db_console_setup){
        .conninfo = conf_str(conf, SETTING_database),
        .program = program,
        .owned_by = conf_str(conf, SETTING_data_dir),
        .deadline_ms = target->timeout_ms != 0 ? clock_mono_ms() + target->timeout_ms : 0,
    };
}
