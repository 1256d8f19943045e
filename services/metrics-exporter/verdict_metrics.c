#include "services/metrics-exporter/verdict_metrics.h"

#include "common/platform/os/log.h"

static void put_label(struct buf *lines, const char *name, struct span value)
{
    buf_printf(lines, "%s=\"", name);
    for (size_t i = 0; i < value.size; i++) {
        const char c = (char)value.data[i];
        buf_char(lines, c == '"' || c == '\\' || c == '\n' ? '?' : c);
    }
    buf_char(lines, '"');
}

/* Reasons may differ in their detail only, and Prometheus refuses a series that comes twice. The
 * first of them is the heaviest. */
static void put_series(struct buf *lines, const struct reason *reason, struct span validator)
{
    struct buf labels;

    buf_init(&labels, sizeof(*reason));
    put_label(&labels, "reason", log_text(reason->id));
    put_label(&labels, ",validator", validator);
    if (reason->service[0] != 0)
        put_label(&labels, ",service", log_text(reason->service));
    buf_char(&labels, '}');
    if (strstr(buf_str(lines), buf_str(&labels)) == nullptr)
        buf_printf(lines, "%s %d\n", buf_str(&labels), (int)reason->level);
    buf_release(&labels);
}

void verdict_metrics_set(const struct verdict *verdict, struct metrics *metrics)
{
    struct buf lines;

    buf_init(&lines, METRIC_TEXT_BYTES_MAX);
    for (uint32_t i = 0; i < verdict->n; i++) {
        const struct reason *it = &verdict->reasons[i];
        put_series(&lines, it, log_text(it->validator));
        for (const char *id = it->others; *id != 0; id += strcspn(id, " ") + 1)
            put_series(&lines, it, span_of(id, strcspn(id, " ")));
    }
    metric_set(metrics, METRIC_health_level, verdict->level);
    metric_set_listed(metrics, METRIC_health_reason, buf_str(&lines));
    buf_release(&lines);
}
