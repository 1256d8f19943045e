/* The disks that the node writes to: does each take a write, and how much room does it have? */
#include "services/cli/ops/doctor/doctor.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/disk_probe.h"
#include "common/platform/os/disk_room.h"
#include "common/platform/service/storage_report.h"
#include "common/platform/state/state_file.h"
#include "common/pure/health/verdict.h"
#include "services/cli/ops/cluster/cluster.h"

#define FREE_BYTES_WARN (2ull * 1024 * MIB)
#define SOCKETS_FREE_BYTES_WARN (4ull * MIB)

struct answer {
    struct disk_trial trial;
    dev_t disk;
};

struct place {
    const char *what, *folder;
    enum disk_role role;
    pid_t child;
    int fd; /* on which it answers; -1: it could not be started */
    struct answer answer;
};

/* A process that writes to a hanging disk cannot end. So a child writes, and holds none of our
 * descriptors, lest it keep a pipeline waiting. */
static void begin_trial(struct place *place)
{
    int ends[2];

    place->fd = -1;
    if (place->folder[0] == 0 || pipe2(ends, O_CLOEXEC) != 0)
        return;
    place->child = fork();
    if (place->child == 0) {
        struct stat info = {0};
        (void)dup2(ends[1], 0);
        closefrom(1);
        struct answer answer = {.trial = disk_probe(place->folder, place->role)};
        answer.disk = stat(place->folder, &info) == 0 ? info.st_dev : 0;
        _exit(write(0, &answer, sizeof(answer)) == sizeof(answer) ? 0 : 1);
    }
    (void)close(ends[1]);
    if (place->child > 0)
        place->fd = ends[0];
    else
        (void)close(ends[0]);
}

static enum disk_cause end_trial(struct place *place, uint64_t deadline_ms)
{
    struct pollfd answer = {.fd = place->fd, .events = POLLIN};
    const uint64_t now_ms = clock_mono_ms();

    if (place->fd < 0)
        return DISK_CAUSE_NONE;
    const bool has_ended = poll(&answer, 1, now_ms < deadline_ms ? (int)(deadline_ms - now_ms) : 0);
    if (has_ended) {
        (void)!read(place->fd, &place->answer, sizeof(place->answer));
        (void)waitpid(place->child, nullptr, 0);
    }
    (void)close(place->fd);
    return disk_diagnose(place->role, &place->answer.trial, has_ended ? 0 : DISK_HANGS_MS);
}

/* Each disk once, by the first folder on it. */
static void report_room(struct doctor *doctor, const struct place *first, const struct place *place)
{
    const struct disk_trial *trial = &place->answer.trial;
    const uint64_t wanted_bytes =
        place->role == DISK_OF_SOCKETS ? SOCKETS_FREE_BYTES_WARN : FREE_BYTES_WARN;

    for (const struct place *other = first; other < place; other++)
        if (other->answer.trial.is_seen && other->answer.disk == place->answer.disk)
            return;
    const bool is_full = disk_diagnose(place->role, trial, 0) == DISK_CAUSE_FULL;
    const bool lacks_files = trial->is_full && trial->free_bytes >= DISK_FULL_BYTES;
    const enum finding_level level = is_full                            ? FINDING_BAD
                                     : trial->free_bytes < wanted_bytes ? FINDING_WARN
                                                                        : FINDING_OK;
    doctor_report(doctor, level, "disk", "%llu MiB%s free for %s in %s%s",
                  (unsigned long long)(trial->free_bytes / MIB),
                  lacks_files ? " and no more files" : "", place->what, place->folder,
                  is_full ? ": the disk is full" : "");
    if (level != FINDING_OK)
        doctor_next(doctor, lacks_files ? "df -i %s" : "df -h %s", place->folder);
}

static void try_places(struct doctor *doctor, struct place *places, size_t n)
{
    const uint64_t deadline_ms = clock_mono_ms() + DISK_HANGS_MS;
    struct health_reports reports = {.n = 0};

    for (size_t i = 0; i < n; i++)
        begin_trial(&places[i]);
    for (size_t i = 0; i < n; i++) {
        const enum disk_cause cause = end_trial(&places[i], deadline_ms);
        if (places[i].answer.trial.is_seen)
            report_room(doctor, places, &places[i]);
        if (cause != DISK_CAUSE_FULL)
            report_disk(&reports, cause, places[i].folder);
    }
    doctor_report_faults(doctor, "disk", &reports);
}

void doctor_report_faults(struct doctor *doctor, const char *subject,
                          const struct health_reports *reports)
{
    for (uint32_t i = 0; i < reports->n; i++) {
        const struct reason reason =
            verdict_reason_of(cluster_host_of(doctor->node), doctor->node->name, &reports->list[i]);
        doctor_report(doctor, FINDING_BAD, subject, "%s", reason.text);
        doctor_next(doctor, "%-s", reason.command);
    }
}

void doctor_disk(struct doctor *doctor)
{
    const struct conf *conf = doctor->conf;
    const char *data_dir = conf_str(conf, SETTING_data_dir);
    const struct state_path states = state_folder(data_dir);
    const bool is_signer_ours = conf_str(conf, SETTING_signer)[0] == 0;
    char keys[PATH_MAX], database[PATH_MAX], backups[PATH_MAX];
    struct stat info;

    if (stat(data_dir, &info) != 0) {
        doctor_report(doctor, FINDING_BAD, "disk", "data_dir %s: %m", data_dir);
        doctor_next(doctor, "install -d -o apm2 -g apm2 -m 0700 %s", data_dir);
    }
    disk_folder_of(conf_str(conf, SETTING_key_file), keys, sizeof(keys));
    disk_folder_of(conf_str(conf, SETTING_backup), backups, sizeof(backups));
    disk_of_database(data_dir, database, sizeof(database));
    struct place places[] = {
        {.what = "the node's files", .folder = data_dir},
        {.what = "its signer's record",
         .folder = keys,
         .role = is_signer_ours ? DISK_OF_FILES : DISK_OF_ANOTHER},
        {.what = "its sockets", .folder = doctor->node->run_dir, .role = DISK_OF_SOCKETS},
        {.what = "the database", .folder = database, .role = DISK_UNWRITTEN},
        {.what = "its saved states", .folder = states.text},
        {.what = "its archive", .folder = conf_str(conf, SETTING_ledger_archive)},
        {.what = "its backups", .folder = backups, .role = DISK_OF_ANOTHER},
    };
    try_places(doctor, places, N_ELEMENTS(places));
}
