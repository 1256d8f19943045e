/* Tries the disks that consensus writes to, and reports their faults, the signer's and the
 * database's. If consensus has to end for one of them, it leaves the reason behind. */
#include "services/consensus/status/status.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/ledger/backup/ledger_import.h"
#include "common/platform/os/blocking_call.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/disk_probe.h"
#include "common/platform/os/disk_room.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/crash_count.h"
#include "common/platform/service/health_report.h"
#include "common/platform/service/storage_report.h"
#include "common/platform/state/state_file.h"

/* A signer or a journal that takes longer makes its disk suspect. */
constexpr unsigned SUSPECT_MS = 2000;

/* The disk of another host cannot be seen from here. */
static bool is_database_here(const struct conf *conf)
{
    char host[PATH_MAX];

    (void)conninfo_get(conf_str(conf, SETTING_database), "host", host, sizeof(host));
    return host[0] == '\0' || host[0] == '/' || strcmp(host, "localhost") == 0 ||
           strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0;
}

/* A signer of another make may keep its record elsewhere. */
static enum disk_role find_keys(const struct conf *conf, char ret_folder[PATH_MAX])
{
    disk_folder_of(conf_str(conf, SETTING_key_file), ret_folder, PATH_MAX);
    return conf_str(conf, SETTING_signer)[0] != 0 ? DISK_OF_ANOTHER : DISK_OF_FILES;
}

enum data_flaw { DATA_IS_FINE, DATA_IS_GONE, DATA_HAS_UNREADABLE_BACKUP };

static uint64_t find_data_flaw(const char *data_dir)
{
    char path[PATH_MAX];

    if (access(data_dir, X_OK) != 0)
        return errno == ENOENT || errno == EACCES ? DATA_IS_GONE : DATA_IS_FINE;
    (void)snprintf(path, sizeof(path), "%s/" LEDGER_FILE_NAME, data_dir);
    return access(path, R_OK) != 0 && errno == EACCES ? DATA_HAS_UNREADABLE_BACKUP : DATA_IS_FINE;
}

static const char *const key_suffixes[] = {"pem", "safety", "consensus.pem", "anti-entropy.pem",
                                           "feed.pem"};

/* Returns a bit for each of these files that a start could not open. */
static uint64_t find_missing_keys(const char *key_file)
{
    char path[PATH_MAX];
    uint64_t missing = 0;

    for (uint32_t i = 0; i < N_ELEMENTS(key_suffixes); i++)
        if (keygen_sibling(key_file, key_suffixes[i], path, sizeof(path)) &&
            access(path, R_OK) != 0 && (errno == ENOENT || errno == EACCES))
            missing |= bit_u64(i);
    return missing;
}

/* The running services have these files open or in memory, so only their next start would fail.
 * A file that was not there at the start is kept elsewhere, or has a reason of its own. */
static void report_lost_files(const struct status *status, struct health_reports *reports)
{
    const struct disk_watch *keys = &status->disks[PLACE_KEYS], *data = &status->disks[PLACE_DATA];
    const uint64_t lost = keys->last.measured & ~status->keys_missing_at_start;
    char path[PATH_MAX];

    if (lost != 0 && keygen_sibling(keys->measured_path, key_suffixes[__builtin_ctzll(lost)], path,
                                    sizeof(path)))
        (void)health_report(reports, HEALTH_file_lost, nullptr, "%s", path);
    if (data->last.measured == DATA_IS_GONE)
        (void)health_report(reports, HEALTH_file_lost, nullptr, "%s", data->folder);
    if (data->last.measured == DATA_HAS_UNREADABLE_BACKUP)
        (void)health_report(reports, HEALTH_backup_unreadable, nullptr, "%s", data->folder);
}

void storage_start(struct status *status)
{
    const struct conf *conf = status->env->conf;
    const char *data_dir = conf_str(conf, SETTING_data_dir);
    struct disk_watch *disks = status->disks;
    char folder[PATH_MAX];
    const enum disk_role role_of_keys = find_keys(conf, folder);

    disk_watch_set(&disks[PLACE_KEYS], folder, role_of_keys);
    disks[PLACE_KEYS].measure = find_missing_keys;
    disks[PLACE_KEYS].measured_path = mem_strdup(conf_str(conf, SETTING_key_file));
    status->keys_missing_at_start = find_missing_keys(disks[PLACE_KEYS].measured_path);
    disk_watch_set(&disks[PLACE_DATA], data_dir, DISK_OF_FILES);
    disks[PLACE_DATA].measure = find_data_flaw;
    disk_watch_set(&disks[PLACE_STATES], state_folder(data_dir).text, DISK_OF_FILES);
    disks[PLACE_STATES].measure = disk_probe_file_bytes;
    disk_watch_set(&disks[PLACE_RUN], status->env->run_dir, DISK_OF_SOCKETS);
    disk_of_database(data_dir, folder, sizeof(folder));
    disk_watch_set(&disks[PLACE_DATABASE], is_database_here(conf) ? folder : "", DISK_UNWRITTEN);
}

void storage_stop(struct status *status)
{
    for (enum place place = 0; place < PLACES; place++)
        disk_watch_release(&status->disks[place]);
    blocking_call_end(&status->keeping_verified);
}

static uint64_t signer_silent_ms(const struct status *status, uint64_t now_ms)
{
    const struct persister *persister = status->persister;
    const uint64_t asked_ms = persister->started_us / 1000;

    return persister->n_flight > 0 && !persister->is_signed && now_ms > asked_ms ? now_ms - asked_ms
                                                                                 : 0;
}

/* After a failed write, only a start can tell what the journal holds. So once its disk works again,
 * consensus stops in order, if it has a supervisor to start it again. */
static void regain_journal(struct status *status)
{
    const struct disk_watch *data = &status->disks[PLACE_DATA];
    const enum disk_cause cause = disk_watch_cause(data);

    if (cause != DISK_CAUSE_NONE && cause != DISK_CAUSE_HANGS)
        status->has_data_disk_failed = true;
    if (!status->has_data_disk_failed || cause != DISK_CAUSE_NONE ||
        data->last.write != DISK_WRITE_DONE)
        return;
    status->has_data_disk_failed = false;
    if (!store_has_lost_journal(status->store) || getenv("NOTIFY_SOCKET") == nullptr)
        return;
    LOG_WARN("journal_disk_back", F_STR("meaning", "consensus restarts to open its journal again"));
    (void)kill(getpid(), SIGTERM);
}

void storage_turn(struct status *status, uint64_t now_ms)
{
    const bool is_suspect[PLACES] = {
        [PLACE_KEYS] = signer_silent_ms(status, now_ms) >= SUSPECT_MS,
        [PLACE_DATA] = !store_has_journal(status->store),
    };

    disk_watch_set(&status->disks[PLACE_ARCHIVE],
                   conf_str(status->env->conf, SETTING_ledger_archive), DISK_OF_FILES);
    for (enum place place = 0; place < PLACES; place++)
        disk_watch_turn(&status->disks[place], is_suspect[place], now_ms);
    regain_journal(status);
}

static enum signer_cause judge_signer(const struct status *status)
{
    const struct disk_watch *keys = &status->disks[PLACE_KEYS];
    const uint64_t now_ms = clock_mono_ms();
    const struct signer_silence silence = {.silent_ms = signer_silent_ms(status, now_ms),
                                           .disk = disk_watch_cause(keys),
                                           .trial_age_ms = now_ms - keys->last_ms,
                                           .trial_waits_ms = keys->waited_ms};

    return silence.silent_ms >= SUSPECT_MS ? signer_diagnose(&silence) : SIGNER_CAUSE_UNKNOWN;
}

bool storage_is_signer_hanging(const struct status *status)
{
    return status->disks[PLACE_KEYS].folder != nullptr &&
           signer_silent_ms(status, clock_mono_ms()) >= SUSPECT_MS;
}

void storage_report(const struct status *status, struct health_reports *reports)
{
    const struct disk_watch *disks = status->disks;
    const enum signer_cause signer = judge_signer(status);

    for (enum place place = 0; place < PLACES; place++)
        report_disk(reports,
                    place == PLACE_KEYS && signer == SIGNER_CAUSE_DISK
                        ? DISK_CAUSE_HANGS
                        : disk_watch_cause(&disks[place]),
                    disks[place].folder);
    /* A restart would wait for the data directory too. */
    if (signer == SIGNER_CAUSE_ITSELF && disk_watch_cause(&disks[PLACE_DATA]) != DISK_CAUSE_HANGS)
        (void)health_report(reports, HEALTH_signer_hangs, nullptr, "%d",
                            signer_pid(status->signer));
    report_database(reports, store_finding(status->store));
    report_lost_files(status, reports);
}

/* ---- why consensus ends ---- */

/* The signer also ends when it cannot write its record. Consensus has nothing else to do now, so it
 * may wait for the disk. */
void storage_note_signer_end(const struct service_env *env, bool has_hung, const char *detail)
{
    struct health_reports reports = {.n = 0};
    char folder[PATH_MAX];
    const enum disk_role role = find_keys(env->conf, folder);
    const struct disk_trial trial = disk_probe(folder, role);

    if (trial.write != DISK_WRITE_DONE)
        report_disk(&reports, disk_diagnose(role, &trial, 0), folder);
    if (reports.n == 0 && has_hung)
        (void)health_report(&reports, HEALTH_signer_hangs, nullptr, "%s", "");
    else if (reports.n == 0)
        (void)health_report(&reports, HEALTH_signer_dead, nullptr, "%s", detail);
    crash_count_note_end(env->run_dir, "consensus", &reports.list[0], false);
}

/* The next run adopts the new database, and could not tell that it was replaced. */
void storage_note_database_end(const struct status *status)
{
    const struct db_finding *finding = store_finding(status->store);
    struct health_reports reports = {.n = 0};

    if (finding->cause != DB_CAUSE_REPLACED)
        return;
    report_database(&reports, finding);
    crash_count_note_end(status->env->run_dir, "consensus", &reports.list[0], true);
}
