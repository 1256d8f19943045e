#include "common/platform/service/storage_report.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/platform/service/health_report.h"

void report_database(struct health_reports *reports, const struct db_finding *finding)
{
    static const enum reason_id rows[DB_CAUSE_END] = {
        [DB_CAUSE_REFUSES] = HEALTH_database_refuses,
        [DB_CAUSE_DENIES] = HEALTH_database_denies,
        [DB_CAUSE_CONNECTIONS] = HEALTH_database_connections,
        [DB_CAUSE_READ_ONLY] = HEALTH_database_read_only,
        [DB_CAUSE_FULL] = HEALTH_database_full,
        [DB_CAUSE_STANDBY] = HEALTH_database_standby,
        [DB_CAUSE_LOCK] = HEALTH_database_lock,
        [DB_CAUSE_IO] = HEALTH_database_io,
        [DB_CAUSE_SILENT] = HEALTH_database_silent,
        [DB_CAUSE_OLD_SESSION] = HEALTH_database_old_session,
        [DB_CAUSE_FOREIGN] = HEALTH_database_foreign,
        [DB_CAUSE_REPLACED] = HEALTH_database_replaced,
        [DB_CAUSE_INCOMPLETE] = HEALTH_database_incomplete,
        [DB_CAUSE_FAILS] = HEALTH_database_fails,
    };

    if (finding->cause == DB_CAUSE_NONE)
        return;
    struct health_report *report =
        health_report(reports, rows[finding->cause], nullptr, "%s", finding->detail);
    if (finding->cause == DB_CAUSE_LOCK)
        (void)snprintf(report->extra, sizeof(report->extra), "%" PRIu64, finding->pid);
}

/* `extra` keeps the first folder, for the command. */
static void add_folder(struct health_report *report, const char *folder)
{
    const size_t size = strlen(report->detail), first_size = strlen(report->extra);
    const bool is_within = strncmp(folder, report->extra, first_size) == 0 &&
                           (folder[first_size] == '/' || folder[first_size] == 0);

    if (!is_within && size + strlen(" and ") + strlen(folder) < sizeof(report->detail))
        (void)snprintf(report->detail + size, sizeof(report->detail) - size, " and %s", folder);
}

void report_disk(struct health_reports *reports, enum disk_cause cause, const char *folder)
{
    static const enum reason_id rows[DISK_CAUSE_END] = {
        [DISK_CAUSE_HANGS] = HEALTH_disk_hangs,
        [DISK_CAUSE_READ_ONLY] = HEALTH_disk_read_only,
        [DISK_CAUSE_FULL] = HEALTH_disk_is_full,
        [DISK_CAUSE_FAILS] = HEALTH_disk_fails,
    };

    if (cause == DISK_CAUSE_NONE)
        return;
    for (uint32_t i = 0; i < reports->n; i++) {
        if (strcmp(reports->list[i].id, reason_row_of(rows[cause])->id) == 0) {
            add_folder(&reports->list[i], folder);
            return;
        }
    }
    struct health_report *report = health_report(reports, rows[cause], nullptr, "%s", folder);
    memcpy(report->extra, report->detail, sizeof(report->extra));
}
