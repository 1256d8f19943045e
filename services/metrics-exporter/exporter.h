/*
 * exporter - asks the node's services in turn and serves their answers over HTTP.
 *
 * Private to services/metrics-exporter. Only reads: one question at a time to each service,
 * none to PostgreSQL. What only the status page shows is asked for less often while nobody looks at
 * it. The last answer is served until it is STALE_MS old. Of a service that
 * is gone, only its absence is served (exceptions: sibling.h).
 */
#ifndef APM2_EXPORTER_H
#define APM2_EXPORTER_H

#include "common/platform/ledger/file/ledger_watch.h"
#include "common/platform/os/disk_watch.h"
#include "common/platform/service/probe.h"
#include "common/platform/service/service.h"
#include "common/pure/ledger/backup_copy.h"
#include "services/metrics-exporter/history.h"
#include "services/metrics-exporter/snapshot.h"

#define STALE_MS 5000u

struct exporter;

/* One service being asked. */
struct poll {
    struct exporter *exporter;
    enum sibling which;
    struct probe probe;
    struct metrics *mirror;
    struct health_reports reports; /* of its last answer */
    uint32_t question;             /* of the round under way */
    uint64_t heard_ms;             /* 0: never */
};

enum exporter_disk { DISK_DATA, DISK_KEYS, DISK_DATABASE, DISK_BACKUP, EXPORTER_DISKS };

struct exporter {
    struct service_env *env;
    struct poll polls[SIBLINGS_ASKED];
    uint64_t started_ms;
    uint64_t round_ms;    /* when the last round began */
    uint64_t looked_ms;   /* when somebody last looked at the snapshot; 0: never */
    uint64_t asked_ms;    /* when consensus was last asked for what only the snapshot shows */
    char *report;         /* on the other services, as last sent to consensus; nullptr: none was */
    uint64_t reported_ms; /* the round in which consensus took it; 0: it has not */
    struct snapshot snapshot;
    struct history history;
    struct hash chain; /* zero until genesis has been read */
    struct ledger_watch backup;
    struct backup_copy copy; /* as it was noted when the disk last answered */
    struct disk_watch disks[EXPORTER_DISKS];
};

/* disks.c: the room on the node's disks, and the health of that of its backups. */
void disks_start(struct exporter *exporter);
void disks_stop(struct exporter *exporter);
void disks_turn(struct exporter *exporter, uint64_t now_ms);
double disks_free_bytes(const struct exporter *exporter);
void disks_report(const struct exporter *exporter, struct health_reports *reports);
/* False: a look at the backup might not return. */
bool disks_is_backup_safe(const struct exporter *exporter);

/* poll.c: the questions. */
[[nodiscard]] enum apm_err polls_start(struct exporter *exporter);
void polls_stop(struct exporter *exporter);
void polls_turn(struct exporter *exporter, uint64_t now_ms);
uint64_t polls_deadline_ms(const struct exporter *exporter);
/* Somebody looks at the snapshot. If nobody has for a while, it waits for fresh answers. */
void polls_note_look(struct exporter *exporter);

/* backup.c: sets the metrics of the backup and of its copy. */
void backup_measure(struct exporter *exporter);
void backup_turn(struct exporter *exporter);

/* serve.c: the answers. */
extern const struct http_route exporter_routes[];
extern const struct admin_query exporter_queries[];

/* exporter.c: what the frame calls. */
enum apm_err exporter_start(void *state, struct service_env *env);
void exporter_turn(void *state, uint64_t now_ms);
uint64_t exporter_deadline_ms(void *state);
void exporter_stop(void *state);
void exporter_health(void *state, struct health *health);

#endif
