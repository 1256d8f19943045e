#include "services/cli/ops/cluster/node_verdict.h"

#include "common/platform/json/json_field.h"
#include "common/platform/service/admin.h"
#include "common/platform/service/health_report.h"
#include "common/platform/service/program.h"
#include "common/platform/service/verdict_json.h"

constexpr unsigned WAIT_MS = 500;
/* The exporter may first wait for consensus. */
constexpr unsigned OVERVIEW_WAIT_MS = 1000;

/* nullptr: it does not answer. Unlike ask_one, this does not wait for a service that starts. */
static json_t *ask_briefly(const struct cluster_node *node, enum node_service service,
                           const char *verb, uint64_t timeout_ms)
{
    const struct admin_question question = {node->run_dir, node_service_name(service), verb,
                                            nullptr, timeout_ms};
    struct buf text;

    buf_init(&text, JSON_BYTES_MAX);
    json_t *body = node->run_dir[0] != 0 && admin_ask(&question, &text) == APM_OK
                       ? json_loadb(buf_str(&text), text.size, 0, nullptr)
                       : nullptr;
    buf_release(&text);
    return body;
}

static void collect_reports(const struct cluster_node *node, enum node_service service,
                            struct health_reports *reports)
{
    json_t *body = ask_briefly(node, service, "service", WAIT_MS);

    if (body == nullptr)
        return;
    struct metrics *mirror = metrics_new(
        &(struct metric_owner){.sets = ~UINT32_C(0), .node = node->name, .service = ""});
    metrics_load(mirror, json_object_get(body, "metrics"));
    health_report_limits(reports, mirror);
    reports_add_json(reports, json_object_get(body, "reports"), node_service_name(service));
    metrics_destroy(&mirror);
    json_decref(body);
}

static void add_services(const struct cluster_node *node, json_t *body)
{
    struct health_reports reports = {.n = 0};
    struct verdict verdict;

    for (enum node_service i = 0; i < NODE_SERVICE_END; i++)
        if (i != NODE_SERVICE_CONSENSUS && i != NODE_SERVICE_METRICS_EXPORTER)
            collect_reports(node, i, &reports);
    verdict_from_json(body, &verdict);
    verdict_add_reports(&verdict, cluster_host_of(node), node->name, &reports);
    verdict_add_to_json(&verdict, body);
}

void node_verdict_complete(const struct cluster_node *node, json_t *status)
{
    const json_t *reasons = json_object_get(status, "reasons");

    for (size_t i = 0; i < json_array_size(reasons); i++) {
        if (strcmp(json_text(json_array_get(reasons, i), "service"),
                   node_service_name(NODE_SERVICE_METRICS_EXPORTER)) == 0) {
            add_services(node, status);
            return;
        }
    }
}

json_t *node_verdict_without_consensus(const struct cluster_node *node)
{
    json_t *body = ask_briefly(node, NODE_SERVICE_METRICS_EXPORTER, "overview", OVERVIEW_WAIT_MS);

    /* For some seconds, the exporter keeps the last verdict of a consensus that hangs. */
    if (strcmp(json_text(body, "health"), health_word(LEVEL_UNKNOWN)) == 0)
        return body;
    json_decref(body);
    body = json_object();
    add_services(node, body);
    return body;
}
