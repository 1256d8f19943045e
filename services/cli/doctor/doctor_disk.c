/* Room for what the node has to write: its own files, its signer's record, and its database. A full
 * one of them stops it, and they are often on different disks. */
#include "services/cli/doctor/doctor.h"

#include <stdio.h>
#include <sys/stat.h>

#include "common/platform/os/disk_room.h"

#define FREE_BYTES_WARN (2ull * 1024 * MIB)
#define SOCKETS_FREE_BYTES_WARN (4ull * MIB)

#define PLACES_MAX 4u

struct places {
    uint32_t n;
    dev_t disks[PLACES_MAX];
};

/* Each disk once, by the first directory on it. */
static bool is_seen(struct places *seen, const char *dir)
{
    struct stat info;
    if (stat(dir, &info) != 0)
        return false; /* said below */
    for (uint32_t i = 0; i < seen->n; i++) {
        if (seen->disks[i] == info.st_dev)
            return true;
    }
    if (seen->n < PLACES_MAX)
        seen->disks[seen->n++] = info.st_dev;
    return false;
}

static void check_room(struct doctor *doctor, struct places *seen, const char *what,
                       const char *dir, uint64_t wanted_bytes)
{
    struct disk_room room;
    if (is_seen(seen, dir) || !disk_room_of(dir, &room))
        return;
    enum finding_level level = disk_is_full(&room)              ? FINDING_BAD
                               : room.free_bytes < wanted_bytes ? FINDING_WARN
                                                                : FINDING_OK;
    doctor_report(doctor, level, "disk", "%llu MiB%s free for %s in %s",
                  (unsigned long long)(room.free_bytes / MIB),
                  room.lacks_files ? " and no more files" : "", what, dir);
    if (level != FINDING_OK)
        doctor_next(doctor, room.lacks_files ? "df -i '%s'" : "df -h '%s'", dir);
}

/* Not once for each disk: a directory may be mounted by itself. */
static void check_writable(struct doctor *doctor, const char *dir)
{
    struct disk_room room;
    if (!disk_room_of(dir, &room) || !room.is_read_only)
        return;
    doctor_report(doctor, FINDING_BAD, "disk", "%s is on a read-only file system", dir);
    doctor_next(doctor, "findmnt -T '%s'; dmesg | tail  # a failing disk turns read-only", dir);
}

void doctor_disk(struct doctor *doctor)
{
    const char *data_dir = conf_str(doctor->conf, SETTING_data_dir);
    char keys[1100], database[1100];
    struct places seen = {0};
    struct stat info;

    if (stat(data_dir, &info) != 0) {
        doctor_report(doctor, FINDING_BAD, "disk", "data_dir %s: %m", data_dir);
        doctor_next(doctor, "install -d -o apm2 -g apm2 -m 0700 '%s'", data_dir);
    }
    check_room(doctor, &seen, "the node's files", data_dir, FREE_BYTES_WARN);
    (void)snprintf(keys, sizeof(keys), "%s", conf_str(doctor->conf, SETTING_key_file));
    if (strrchr(keys, '/') != NULL)
        *strrchr(keys, '/') = 0;
    check_room(doctor, &seen, "its signer's record", keys, FREE_BYTES_WARN);
    check_room(doctor, &seen, "its sockets", doctor->node->run_dir, SOCKETS_FREE_BYTES_WARN);
    disk_of_database(data_dir, database, sizeof(database));
    check_room(doctor, &seen, "the database", database, FREE_BYTES_WARN);
    check_writable(doctor, data_dir);
    if (conf_str(doctor->conf, SETTING_signer)[0] == 0)
        check_writable(doctor, keys);
    check_writable(doctor, doctor->node->run_dir);
}
