/* The backup that the node's settings name, if there is one, and its copy elsewhere. */
#include "services/cli/ops/doctor/doctor.h"

#include <stdio.h>

#include "common/platform/ledger/file/ledger_watch.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/clock.h"
#include "common/platform/service/copy_note.h"
#include "services/cli/ops/cluster/cluster.h"

constexpr uint64_t HOUR_MS = UINT64_C(3600) * 1000;

static unsigned long long hours_since(uint64_t time_ms)
{
    const uint64_t now_ms = clock_wall_ms();

    return now_ms > time_ms ? (now_ms - time_ms) / HOUR_MS : 0;
}

static void report_age(struct doctor *doctor, const char *path, uint64_t made_ms, bool is_read)
{
    const unsigned long long hours = hours_since(made_ms);

    doctor_report(doctor, hours < BACKUP_OLD_MS / HOUR_MS ? FINDING_OK : FINDING_WARN, "backup",
                  "%s is %llu h old; %s", path, hours,
                  is_read ? "it is whole and of this cluster"
                          : "only its beginning was read: ledger verify-chain checks all of it");
}

static bool is_cut(const struct doctor *doctor, const struct ledger_source *backup,
                   struct epoch_step *ret_recovery)
{
    struct ledger_scan *scan = nullptr;
    struct ledger_error ignored = {0};
    const bool is_so = doctor->database.conninfo != nullptr &&
                       ledger_scan_open(&doctor->database, &scan, &ignored) == APM_OK &&
                       verify_is_cut(doctor->genesis, scan, backup, ret_recovery);

    ledger_scan_close(&scan);
    return is_so;
}

/* False: a new backup is needed. */
static bool judge(struct doctor *doctor, const char *path, const struct ledger_watch *watch)
{
    const bool is_read = !ledger_watch_is_reading(watch);
    const struct ledger_source *backup =
        is_read ? &watch->source : ledger_reader_source(watch->reader);
    struct epoch_step recovery;

    if (watch->error.err != APM_OK) {
        doctor_report(doctor, FINDING_WARN, "backup", "%s is of no use: %s", path,
                      watch->error.message);
    } else if (is_cut(doctor, backup, &recovery)) {
        doctor_report(doctor, FINDING_WARN, "backup",
                      "%s is of no use: a recovery has cut its blocks above %llu", path,
                      (unsigned long long)recovery.height);
    } else if (backup->was_behind) {
        doctor_report(
            doctor, FINDING_WARN, "backup",
            "%s ends at block %llu, and its node was behind the cluster or could not tell", path,
            (unsigned long long)backup->height);
    } else {
        report_age(doctor, path, backup->time_ms, is_read);
        return backup->time_ms + BACKUP_OLD_MS > clock_wall_ms();
    }
    return false;
}

static void judge_copy(struct doctor *doctor, const struct ledger_watch *watch)
{
    const struct copy_note note = copy_note_read(doctor->conf);
    const uint64_t made_ms = ledger_watch_is_reading(watch)
                                 ? ledger_reader_source(watch->reader)->time_ms
                                 : watch->made_ms;
    const enum backup_copy_state state = backup_copy_judge(note.copy, made_ms, clock_wall_ms());
    const bool is_fault = state == BACKUP_COPY_FAILED || state == BACKUP_COPY_OVERDUE;
    char last[64] = "no backup has been copied yet";

    if (state == BACKUP_COPY_UNWANTED)
        return;
    if (note.copy.copied_ms != 0)
        (void)snprintf(last, sizeof(last), "the backup that was copied last is %llu h old",
                       hours_since(note.copy.copied_ms));
    if (state == BACKUP_COPY_FAILED)
        doctor_report(doctor, FINDING_WARN, "backup", "the copy has failed: %s; %s", note.failure,
                      last);
    else
        doctor_report(doctor, is_fault ? FINDING_WARN : FINDING_OK, "backup", "%s%s",
                      is_fault ? "the copy is overdue: " : "", last);
    if (is_fault)
        doctor_next(doctor, "%-s", cluster_remedy(doctor->node, REMEDY_COPY_BACKUP).text);
}

void doctor_backup(struct doctor *doctor)
{
    const char *path = conf_str(doctor->conf, SETTING_backup);
    struct ledger_watch watch = {0};

    if (doctor->genesis == nullptr)
        return;
    (void)ledger_watch_look(&watch, path, &doctor->genesis->chain, clock_mono_ms());
    ledger_watch_read(&watch, clock_mono_ms() + DOCTOR_WAIT_MS);
    if (watch.error.err != APM_ERR_NOT_FOUND && !judge(doctor, path, &watch))
        doctor_next(doctor, "apm2 ledger export %s", path);
    judge_copy(doctor, &watch);
    ledger_watch_release(&watch);
}
