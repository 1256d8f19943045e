#include "services/apm2d/process_table_read.h"

#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_input.h"
#include "common/platform/os/mem.h"

constexpr unsigned SERVICE_GRACE_MS = 15000;
constexpr unsigned POSTGRES_GRACE_MS = 20000;
constexpr unsigned MIGRATE_GRACE_MS = 5000;

/* Once a second a service reports that its event loop runs. */
constexpr unsigned SILENCE_MS = 15000;
constexpr unsigned START_MS = 60000;

struct layout {
    struct process_table *table;
    const struct process_table_source *source;
    const char *config;
    const char *log_dir; /* nullptr: no files */
};

static void lay_out_postgres(struct process_table *table, struct child *child, const char *dir,
                             const char *program)
{
    *child = (struct child){
        .service = "postgresql",
        .argv = {program, "-D", process_table_keep(table, dir, "/pg")},
        .log_path = process_table_keep(table, dir, "/log/postgresql.log"),
        .stop_signal = SIGINT, /* fast shutdown: sessions are cut, nothing is lost */
        .kill_signal = SIGQUIT,
        .orphan_signal = SIGINT,
        .policy.rules.grace_ms = POSTGRES_GRACE_MS,
    };
}

static const char *log_path(const struct layout *layout, const char *service)
{
    if (layout->log_dir == nullptr)
        return nullptr;
    return process_table_keep(layout->table,
                              process_table_keep(layout->table, layout->log_dir, service), ".log");
}

static enum apm_err lay_out_migrate(const struct layout *layout, struct child *child,
                                    struct error_detail *ret_detail)
{
    char apm2[PROGRAM_PATH_MAX];
    if (!program_find("cli", "apm2", apm2))
        return explain(ret_detail, APM_ERR_CONFIG, "apm2 is missing from apm2d's directory");
    *child = (struct child){
        .service = "migrate",
        .argv = {process_table_keep(layout->table, apm2, ""), "db", "migrate", "--config",
                 layout->config, "--timeout", "2m"},
        .log_path = log_path(layout, "migrate"),
        .stop_signal = SIGTERM,
        .kill_signal = SIGKILL,
        .orphan_signal = SIGTERM,
        .policy.rules = {.grace_ms = MIGRATE_GRACE_MS, .is_one_shot = true},
    };
    return APM_OK;
}

static enum apm_err lay_out_service(const struct layout *layout, const char *name,
                                    struct child *child, struct error_detail *ret_detail)
{
    char program[64], path[PROGRAM_PATH_MAX];
    (void)snprintf(program, sizeof(program), "apm2-%s", name);
    if (!program_find(name, program, path))
        return explain(ret_detail, APM_ERR_CONFIG, "%s is missing from apm2d's directory", program);
    *child = (struct child){
        .service = name,
        .argv = {process_table_keep(layout->table, path, ""), "--config", layout->config},
        .log_path = log_path(layout, name),
        .notify_path = layout->source->notify_path,
        .stop_signal = SIGTERM,
        .kill_signal = SIGKILL,
        .orphan_signal = SIGTERM,
        .has_reload = true,
        .policy.rules = {.grace_ms = SERVICE_GRACE_MS,
                         .silence_ms = SILENCE_MS,
                         .start_ms = START_MS,
                         .may_be_fenced = node_service_find(name) == NODE_SERVICE_CONSENSUS},
    };
    return APM_OK;
}

static enum apm_err lay_out_services(const struct layout *layout, struct table_node *node,
                                     struct error_detail *ret_detail)
{
    enum apm_err err = APM_OK;
    for (enum node_service i = 0; i < NODE_SERVICE_END && err == APM_OK; i++)
        err = lay_out_service(layout, node_service_name(i), &node->children[CHILD_SERVICES + i],
                              ret_detail);
    for (uint32_t i = 0; i < CHILDREN_N; i++)
        node->children[i].node = node->name;
    return err;
}

/* A node that runs may get one later. */
static enum apm_err lay_out_gateway(struct layout *layout, struct table_node *node, const char *dir,
                                    struct error_detail *ret_detail)
{
    struct child *child = &node->children[CHILD_GATEWAY];
    char *settings = mem_printf("%s" DEV_GATEWAY_CONFIG, dir);
    bool is_new = !child_exists(child) && access(settings, F_OK) == 0;

    free(settings);
    if (!is_new)
        return APM_OK;
    layout->config = process_table_keep(layout->table, dir, "/apm2.yaml");
    layout->log_dir = process_table_keep(layout->table, dir, "/log/");
    enum apm_err err = lay_out_service(layout, "gateway", child, ret_detail);
    child->node = node->name;
    return err;
}

static enum apm_err read_dev_node(struct layout *layout, const json_t *entry, const char *user,
                                  struct error_detail *ret_detail)
{
    const char *name = json_string_value(json_object_get(entry, "name"));
    const char *dir = json_string_value(json_object_get(entry, "dir"));
    if (name == nullptr || dir == nullptr)
        return explain(ret_detail, APM_ERR_CONFIG, "cluster.json: a node lacks name or dir");
    struct table_node *node = process_table_find(layout->table, name);
    if (node != nullptr)
        return lay_out_gateway(layout, node, dir, ret_detail);
    node = process_table_add(layout->table, name);
    layout->config = process_table_keep(layout->table, dir, "/apm2.yaml");
    layout->log_dir = process_table_keep(layout->table, dir, "/log/");
    node->backup = process_table_keep(layout->table, dir, "/data/ledger.db");
    struct child *postgres = &node->children[CHILD_POSTGRES];
    lay_out_postgres(layout->table, postgres, dir, layout->source->postgres);
    postgres->user = user != nullptr ? process_table_keep(layout->table, user, "") : nullptr;
    enum apm_err err = lay_out_migrate(layout, &node->children[CHILD_MIGRATE], ret_detail);
    if (err == APM_OK)
        err = lay_out_services(layout, node, ret_detail);
    return err == APM_OK ? lay_out_gateway(layout, node, dir, ret_detail) : err;
}

static enum apm_err read_dev(struct layout *layout, struct error_detail *ret_detail)
{
    json_t *file = nullptr;
    char *path = mem_printf("%s/cluster.json", layout->source->dir);
    enum apm_err err = json_input_file(path, JSON_BYTES_MAX, JSON_INPUT_DENSE, &file, ret_detail);
    free(path);
    if (err != APM_OK)
        return APM_ERR_CONFIG;

    const char *user = json_string_value(json_object_get(file, "postgres_user"));
    json_t *nodes = json_object_get(file, "nodes");
    size_t n = json_array_size(nodes);
    if (n == 0 || n > VALIDATORS_MAX)
        err = explain(ret_detail, APM_ERR_CONFIG, "cluster.json: no nodes, or too many");
    for (size_t i = 0; i < n && err == APM_OK; i++)
        err = read_dev_node(layout, json_array_get(nodes, i), user, ret_detail);
    json_decref(file);
    return err;
}

/* Migrations and backups are the business of the apm2d that can stop consensus. */
static void keep_only(struct table_node *node, enum node_service service)
{
    for (uint32_t i = CHILD_MIGRATE; i < CHILDREN_N; i++)
        if ((i == CHILD_MIGRATE ? CHILD_CONSENSUS : i) != CHILD_SERVICES + service)
            node->children[i].argv[0] = nullptr;
}

static void plan_sandboxes(struct table_node *node, const char *config)
{
    for (enum node_service i = 0; i < NODE_SERVICE_END; i++)
        if (i != NODE_SERVICE_CONSENSUS)
            node->children[CHILD_SERVICES + i].sandbox =
                (struct sandbox){.config = config, .has_feed_keys = i == NODE_SERVICE_ANTI_ENTROPY};
}

static enum apm_err read_host(struct layout *layout, struct error_detail *ret_detail)
{
    struct table_node *node = process_table_add(layout->table, layout->source->node);
    layout->config = process_table_keep(layout->table, layout->source->config, "");
    node->backup = process_table_keep(layout->table, layout->source->data_dir, "/ledger.db");
    enum apm_err err = lay_out_migrate(layout, &node->children[CHILD_MIGRATE], ret_detail);
    if (err == APM_OK)
        err = lay_out_services(layout, node, ret_detail);
    /* A container of one service has only the keys that are mounted into it. */
    if (layout->source->only != nullptr)
        keep_only(node, node_service_find(layout->source->only));
    else
        plan_sandboxes(node, layout->config);
    return err;
}

enum apm_err process_table_read(const struct process_table_source *source,
                                struct process_table **ret_roster, struct error_detail *ret_detail)
{
    struct layout layout = {.table = process_table_new(), .source = source};
    enum apm_err err =
        source->dir != nullptr ? read_dev(&layout, ret_detail) : read_host(&layout, ret_detail);
    if (err != APM_OK)
        process_table_destroy(&layout.table);
    else
        *ret_roster = layout.table;
    return err;
}

enum apm_err process_table_read_new(const struct process_table_source *source,
                                    struct process_table *table, struct error_detail *ret_detail)
{
    struct layout layout = {.table = table, .source = source};

    return source->dir != nullptr ? read_dev(&layout, ret_detail) : APM_OK;
}
