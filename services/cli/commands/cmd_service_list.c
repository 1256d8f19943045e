#include <stdio.h>

#include "common/platform/service/program.h"
#include "services/cli/front/service_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/cluster.h"
#include "services/cli/ops/cluster/service_verb.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

/* Only the services; databases are managed elsewhere. */
static json_t *services_of(const json_t *node)
{
    json_t *kept = json_array();
    size_t i = 0;
    json_t *service = nullptr;
    json_array_foreach(json_object_get(node, "services"), i, service)
    {
        if (node_service_find(json_text(service, "service")) != NODE_SERVICE_END)
            (void)json_array_append(kept, service);
    }
    return kept;
}

static json_t *choose(const json_t *state, const char *only)
{
    json_t *nodes = json_array();
    size_t i = 0;
    json_t *node = nullptr;
    json_array_foreach(json_object_get(state, "nodes"), i, node)
    {
        if (only != nullptr && strcmp(only, json_text(node, "name")) != 0)
            continue;
        (void)json_array_append_new(
            nodes, json_pack("{s:s, s:s, s:o}", "name", json_text(node, "name"), "want",
                             json_text(node, "want"), "services", services_of(node)));
    }
    return json_pack("{s:o}", "nodes", nodes);
}

static void add_row(struct table *table, const json_t *node, const json_t *service)
{
    char pid[SCALAR_BYTES], restarts[SCALAR_BYTES], up[32] = "-";
    scalar_text(json_object_get(service, "pid"), pid);
    scalar_text(json_object_get(service, "restarts"), restarts);
    if (json_u64(service, "up_ms") > 0)
        (void)snprintf(up, sizeof(up), "%llus",
                       (unsigned long long)(json_u64(service, "up_ms") / 1000));
    table_add(table,
              (const char *[]){json_text(node, "name"), json_text(service, "service"),
                               json_text(service, "state"), pid[0] == '0' ? "-" : pid, up, restarts,
                               json_text(service, "last_exit"), json_text(service, "status")});
}

static void print_text(const json_t *list)
{
    static const char *const headers[] = {"NODE", "SERVICE",  "STATE",     "PID",
                                          "UP",   "RESTARTS", "LAST EXIT", "STATUS"};
    struct table table;
    size_t i = 0, j = 0;
    json_t *node = nullptr, *service = nullptr;
    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach(json_object_get(list, "nodes"), i, node)
    {
        json_array_foreach(json_object_get(node, "services"), j, service)
        {
            add_row(&table, node, service);
        }
    }
    table_print(&table);
}

int cmd_service_list(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster cluster;
    json_t *state = nullptr;
    const char *only = invocation->target.node;

    enum apm_err err = cluster_open(&invocation->target, &cluster, &error);
    if (err == APM_OK && only != nullptr && cluster_index_of(&cluster, only) == cluster.n)
        err = cluster_no_node(&cluster, only, &error);
    if (err == APM_OK)
        err = service_state(&cluster, &state, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);

    json_t *list = choose(state, only);
    if (say_is_json(invocation))
        output_json(list);
    else
        print_text(list);
    if (!say_is_json(invocation))
        service_advise(invocation, &cluster, state, only);
    json_decref(list);
    json_decref(state);
    return 0;
}
