#include "services/cli/ops/cluster/service_advice.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/ops/cluster/cluster.h"

static bool is_state(const json_t *service, const char *state)
{
    return strcmp(json_text(service, "state"), state) == 0;
}

static bool is_down(const json_t *service)
{
    return is_state(service, "stopped") || is_state(service, "waiting") ||
           is_state(service, "failed") || is_state(service, "fenced");
}

/* Stopped as a whole: its services have to be started as a whole. */
static bool is_node_stopped(const json_t *node)
{
    size_t i = 0;
    const json_t *service = nullptr;
    json_array_foreach(json_object_get(node, "services"), i, service)
    {
        if (!is_state(service, "stopped") && !is_state(service, "done"))
            return false;
    }
    return true;
}

bool service_found_damage(const char *service, const char *last_exit)
{
    return strcmp(service, "consensus") == 0 &&
           strstr(last_exit, apm_err_text(APM_ERR_CORRUPT)) != nullptr;
}

bool service_is_too_old(const char *last_exit)
{
    return strstr(last_exit, apm_err_text(APM_ERR_PROGRAM_TOO_OLD)) != nullptr;
}

struct command_text service_remedy(enum host_kind host, const char *service, const char *node,
                                   const char *last_exit)
{
    if (service_is_too_old(last_exit))
        return (struct command_text){SAY_INSTALL_NEWER};
    return service_found_damage(service, last_exit) ? remedy_ask_here(host, "ledger repair", node)
                                                    : remedy_log_of(host, service, node);
}

static void advise(struct service_advice *advice, const char *command)
{
    if (advice->n < N_ELEMENTS(advice->commands))
        (void)snprintf(advice->commands[advice->n++].text, sizeof(advice->commands[0].text), "%s",
                       command);
}

static void advise_on_service(struct service_advice *advice, const struct cluster_node *node,
                              const json_t *service)
{
    char start[256];
    const char *name = json_text(service, "service"), *last = json_text(service, "last_exit");
    advice_write(start, sizeof(start), "apm2 service start %s --node %s", name, node->name);
    if (is_state(service, "stopped"))
        advise(advice, start);
    else
        advise(advice, service_remedy(cluster_host_of(node), name, node->name, last).text);
}

struct service_advice service_advice(const struct cluster *cluster, const json_t *state,
                                     const char *only)
{
    struct service_advice advice = {.n = 0};
    size_t i = 0, j = 0;
    const json_t *node = nullptr, *service = nullptr;
    json_array_foreach(json_object_get(state, "nodes"), i, node)
    {
        uint32_t at = cluster_index_of(cluster, json_text(node, "name"));
        if (at == cluster->n || (only != nullptr && strcmp(only, cluster->nodes[at].name) != 0))
            continue;
        if (is_node_stopped(node)) {
            advise(&advice, cluster_remedy(&cluster->nodes[at], REMEDY_RESTART).text);
            continue;
        }
        json_array_foreach(json_object_get(node, "services"), j, service)
        {
            if (is_down(service))
                advise_on_service(&advice, &cluster->nodes[at], service);
        }
    }
    return advice;
}
