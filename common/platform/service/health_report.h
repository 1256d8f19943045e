/*
 * health_report - how any service of a node gives the verdict a reason of schemas/health.def.
 *
 * The frame calls the service's hook `report` for each question of the exporter, which passes the
 * reports on to consensus. A reason holds for as long as the hook reports it. Reports do not change
 * /readyz. Parts of consensus report in services/consensus/status/health.c, without the exporter.
 */
#ifndef APM2_HEALTH_REPORT_H
#define APM2_HEALTH_REPORT_H

#include <jansson.h>

#include "common/platform/metric/metric.h"
#include "common/pure/health/reason_table.h"

/* `validator` is the one concerned, or NULL for this node. The format gives the row's {detail}.
 * Returns the report, in which the caller may set `extra` and `service`. Once the list is full, a
 * further report replaces the last. */
struct health_report *health_report(struct health_reports *reports, enum reason_id id,
                                    const char *validator, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Reports each row of HEALTH_LIMITS whose gauge is above its limit in this registry. */
void health_report_limits(struct health_reports *reports, const struct metrics *metrics);

/* [{"id", "validator", "service", "detail", "extra"}] */
json_t *reports_to_json(const struct health_reports *reports);

/* Appends those of such a list, which may be nullptr. `service` is for reports that name none. */
void reports_add_json(struct health_reports *reports, const json_t *list, const char *service);

#endif
