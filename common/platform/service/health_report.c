#include "common/platform/service/health_report.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/platform/service/verdict_json.h"

static struct health_report *next_report(struct health_reports *reports)
{
    if (reports->n < REPORTS_MAX)
        reports->n++;
    reports->list[reports->n - 1] = (struct health_report){.id = ""};
    return &reports->list[reports->n - 1];
}

struct health_report *health_report(struct health_reports *reports, enum reason_id id,
                                    const char *validator, const char *format, ...)
{
    struct health_report *report = next_report(reports);
    va_list args;

    (void)snprintf(report->id, sizeof(report->id), "%s", reason_row_of(id)->id);
    if (validator != nullptr)
        (void)snprintf(report->validator, sizeof(report->validator), "%s", validator);
    va_start(args, format);
    (void)vsnprintf(report->detail, sizeof(report->detail), format, args);
    va_end(args);
    return report;
}

#define LIMIT_ROW(id, metric, limit) {HEALTH_##id, METRIC_##metric, (limit)},
static const struct {
    enum reason_id id;
    enum metric metric;
    double limit;
} limits[] = {HEALTH_LIMITS(LIMIT_ROW)};

static bool has_later_limit(size_t row, double value)
{
    for (size_t i = row + 1; i < N_ELEMENTS(limits); i++)
        if (limits[i].metric == limits[row].metric && value > limits[i].limit)
            return true;
    return false;
}

/* The gauges of other services are 0 in this registry, and no limit is below 0. */
void health_report_limits(struct health_reports *reports, const struct metrics *metrics)
{
    for (size_t i = 0; i < N_ELEMENTS(limits); i++) {
        const double value = metric_value(metrics, limits[i].metric);
        if (value > limits[i].limit && !has_later_limit(i, value))
            (void)health_report(reports, limits[i].id, nullptr, "%.0f", value);
    }
}

json_t *reports_to_json(const struct health_reports *reports)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < reports->n; i++) {
        const struct health_report *it = &reports->list[i];
        json_array_append_new(
            list, json_pack("{s:s,s:o,s:o,s:o,s:o}", "id", it->id, "validator",
                            quoted_json(it->validator), "service", quoted_json(it->service),
                            "detail", quoted_json(it->detail), "extra", quoted_json(it->extra)));
    }
    return list;
}

void reports_add_json(struct health_reports *reports, const json_t *list, const char *service)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *row = json_array_get(list, i);
        struct health_report *report = next_report(reports);
        COPY_MEMBER(report->id, row, "id");
        COPY_MEMBER(report->validator, row, "validator");
        COPY_MEMBER(report->service, row, "service");
        COPY_MEMBER(report->detail, row, "detail");
        COPY_MEMBER(report->extra, row, "extra");
        if (report->service[0] == 0)
            (void)snprintf(report->service, sizeof(report->service), "%s", service);
    }
}
