/* The answers: metrics, JSON and the page, made from what was heard last. */
#include "services/metrics-exporter/exporter.h"

#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/platform/service/crash_count.h"
#include "services/metrics-exporter/page.h"
#include "services/metrics-exporter/status_json.h"
#include "services/metrics-exporter/verdict_metrics.h"

static void look_at_evidence(const struct exporter *exporter, struct evidence_view *view)
{
    const struct metrics *mirror = exporter->polls[SIBLING_BYZANTINE_MONITOR].mirror;

    view->is_known = exporter->snapshot.services[SIBLING_BYZANTINE_MONITOR].was_up;
    view->n_equivocation = metric_count(mirror, METRIC_evidence_total, LABEL_equivocation);
    view->n_invalid_signature =
        metric_count(mirror, METRIC_evidence_total, LABEL_invalid_signature);
    view->n_quorum_forgery = metric_count(mirror, METRIC_evidence_total, LABEL_quorum_forgery);
    view->n_replay = metric_count(mirror, METRIC_evidence_total, LABEL_replay);
    view->n_unacknowledged = (uint64_t)metric_value(mirror, METRIC_evidence_unacknowledged);
}

static void judge(struct exporter *exporter, struct verdict *ret_verdict)
{
    struct snapshot *snapshot = &exporter->snapshot;

    crash_count_read(exporter->env->run_dir, snapshot->crashes);
    if (!snapshot->services[SIBLING_CONSENSUS].is_up)
        crash_count_find_alive(exporter->env->run_dir, snapshot->crashes);
    snapshot_judge(snapshot, ret_verdict);
}

/* The snapshot as of now, and what to think of it. */
static void exporter_look(struct exporter *exporter, struct verdict *ret_verdict)
{
    struct snapshot *snapshot = &exporter->snapshot;
    const struct metrics *registry = exporter->polls[SIBLING_SCHEMA_REGISTRY].mirror;

    polls_note_look(exporter);
    snapshot->taken_ms = clock_wall_ms();
    snapshot->services[SIBLING_METRICS_EXPORTER].uptime_ms = clock_mono_ms() - exporter->started_ms;
    snapshot->has_schemas = snapshot->services[SIBLING_SCHEMA_REGISTRY].is_up;
    snapshot->n_schemas = (uint64_t)metric_value(registry, METRIC_schema_entries);
    snapshot_read_gateways(snapshot, conf_str(exporter->env->conf, SETTING_gateway_urls));
    look_at_evidence(exporter, &snapshot->evidence);
    judge(exporter, ret_verdict);
}

/* Consensus answers each report of the exporter with its verdict, so a scrape asks nobody. */
static void show_verdict(struct exporter *exporter)
{
    struct metrics *metrics = exporter->env->metrics;
    struct verdict verdict;

    judge(exporter, &verdict);
    verdict_metrics_set(&verdict, metrics);
    for (enum sibling i = 0; i < SIBLINGS_N; i++)
        metric_set_at(metrics, METRIC_service_crashes, i, exporter->snapshot.crashes[i].n_in_a_row);
}

static void answer_metrics(void *arg, const struct http_request *request,
                           struct http_answer *answer)
{
    struct exporter *exporter = arg;
    const struct metrics *parts[SIBLINGS_N];
    enum metric_format format = metric_format_wanted(request->accept);

    for (enum sibling i = 0; i < SIBLINGS_ASKED; i++)
        parts[i] = exporter->polls[i].mirror;
    parts[SIBLING_METRICS_EXPORTER] = exporter->env->metrics;
    show_verdict(exporter);
    metric_set(exporter->env->metrics, METRIC_clock_time, (double)clock_wall_ms() / 1e3);
    backup_measure(exporter);
    metric_set(exporter->env->metrics, METRIC_disk_free, disks_free_bytes(exporter));
    answer->content_type = metric_content_type(format);
    metrics_print_all(parts, SIBLINGS_N, format, &answer->body);
}

static void answer_status(void *arg, const struct http_request *, struct http_answer *answer)
{
    struct exporter *exporter = arg;
    struct verdict verdict;

    exporter_look(exporter, &verdict);
    answer->content_type = "application/json";
    status_json(&exporter->snapshot, &verdict, &exporter->history, &answer->body);
    buf_char(&answer->body, '\n');
}

static void answer_page(void *arg, const struct http_request *, struct http_answer *answer)
{
    struct exporter *exporter = arg;
    struct verdict verdict;

    exporter_look(exporter, &verdict);
    answer->content_type = "text/html; charset=utf-8";
    answer->policy = PAGE_POLICY;
    page_print(&exporter->snapshot, &verdict, &exporter->history, &answer->body);
}

const struct http_route exporter_routes[] = {{"/", answer_page},
                                             {"/status.json", answer_status},
                                             {"/metrics", answer_metrics},
                                             {nullptr, nullptr}};

static enum apm_err query_overview(void *state, struct span, struct buf *ret_body)
{
    struct exporter *exporter = state;
    struct verdict verdict;

    exporter_look(exporter, &verdict);
    status_json(&exporter->snapshot, &verdict, &exporter->history, ret_body);
    return APM_OK;
}

const struct admin_query exporter_queries[] = {
    {"overview", "the whole node: verdict, services, validators, votes", query_overview, nullptr},
    {nullptr, nullptr, nullptr, nullptr},
};
