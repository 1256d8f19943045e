#include <stdio.h>

#include "services/cli/front/service_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/dev/dev_control.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void add_row(struct table *table, const json_t *node, const json_t *service)
{
    char pid[SCALAR_BYTES], restarts[SCALAR_BYTES], height[SCALAR_BYTES] = "", up[32] = "-";
    bool is_consensus = strcmp(json_text(service, "service"), "consensus") == 0;
    const json_t *status = json_object_get(node, "consensus");
    scalar_text(json_object_get(service, "pid"), pid);
    scalar_text(json_object_get(service, "restarts"), restarts);
    if (is_consensus && json_is_object(status))
        scalar_text(json_object_get(status, "height"), height);
    if (json_u64(service, "up_ms") > 0)
        (void)snprintf(up, sizeof(up), "%llus",
                       (unsigned long long)(json_u64(service, "up_ms") / 1000));
    const char *health = is_consensus && json_is_object(status) ? json_text(status, "health") : "";
    table_add(table,
              (const char *[]){json_text(node, "name"), json_text(service, "service"),
                               json_text(service, "state"), strcmp(pid, "0") == 0 ? "-" : pid, up,
                               restarts, json_text(service, "last_exit"), health, height});
}

static void print_text(const json_t *state)
{
    static const char *const headers[] = {"NODE",     "SERVICE",   "STATE",  "PID",   "UP",
                                          "RESTARTS", "LAST EXIT", "HEALTH", "HEIGHT"};
    struct table table;
    size_t i = 0, j = 0;
    json_t *node = nullptr, *service = nullptr;
    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach(json_object_get(state, "nodes"), i, node)
    {
        json_array_foreach(json_object_get(node, "services"), j, service)
        {
            if (strcmp(json_text(service, "state"), "done") != 0)
                add_row(&table, node, service);
        }
    }
    table_print(&table);
}

int cmd_dev_status(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster cluster;
    json_t *state = nullptr;

    if (dev_open(&invocation->target, &cluster, &error) != APM_OK ||
        dev_status(&cluster, &state, &error) != APM_OK)
        return say_error(invocation, &error);

    if (say_is_json(invocation))
        output_json(state);
    else
        print_text(state);
    if (!say_is_json(invocation))
        service_advise(invocation, &cluster, state, nullptr);
    json_decref(state);
    return 0;
}
