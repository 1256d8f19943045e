#include "common/platform/os/disk_probe.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/platform/os/disk_room.h"

static enum disk_write write_of_errno(int number)
{
    if (number == ENOSPC || number == EDQUOT)
        return DISK_WRITE_NO_SPACE;
    if (number == EROFS)
        return DISK_WRITE_READ_ONLY;
    return number == EIO || number == ESTALE || number == ENOTCONN || number == EUCLEAN
               ? DISK_WRITE_FAILED
               : DISK_WRITE_UNTRIED;
}

static int open_scratch(const char *folder)
{
    char path[PATH_MAX];
    int fd = open(folder, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

    if (fd >= 0 || (errno != EOPNOTSUPP && errno != EISDIR))
        return fd;
    (void)snprintf(path, sizeof(path), "%s/.apm2-probe", folder);
    fd = open(path, O_CREAT | O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)unlink(path);
    return fd;
}

static enum disk_write try_write(const char *folder)
{
    static const char bytes[512] = "apm2 tries this disk";
    int fd = open_scratch(folder);

    if (fd < 0)
        return write_of_errno(errno);
    errno = ENOSPC; /* of a short write */
    const bool is_done = pwrite(fd, bytes, sizeof(bytes), 0) == sizeof(bytes) && fdatasync(fd) == 0;
    const enum disk_write result = is_done ? DISK_WRITE_DONE : write_of_errno(errno);
    (void)close(fd);
    return result;
}

/* A line of mountinfo has the device as its third field, and the options of the file system itself
 * as its last. After an error, ext4 keeps `rw` there and adds `emergency_ro` or `shutdown`. */
static bool is_read_only_for_all(const char *folder)
{
    struct stat status;
    char device[32], *line = nullptr;
    size_t capacity = 0;
    bool is_read_only = false;
    FILE *mounts = stat(folder, &status) == 0 ? fopen("/proc/self/mountinfo", "re") : nullptr;

    if (mounts == nullptr)
        return false;
    (void)snprintf(device, sizeof(device), " %u:%u /", major(status.st_dev), minor(status.st_dev));
    while (!is_read_only && getline(&line, &capacity, mounts) > 0) {
        const char *options = strstr(line, device) != nullptr ? strrchr(line, ' ') : "";
        is_read_only = strncmp(options, " ro", 3) == 0 ||
                       strstr(options, ",emergency_ro") != nullptr ||
                       strstr(options, ",shutdown") != nullptr;
    }
    free(line);
    (void)fclose(mounts);
    return is_read_only;
}

struct disk_trial disk_probe(const char *folder, enum disk_role role)
{
    struct disk_trial trial = {.write = DISK_WRITE_UNTRIED};
    struct disk_room room;

    if (!disk_room_of(folder, &room)) {
        trial.write = write_of_errno(errno);
        return trial;
    }
    trial.is_seen = true;
    trial.is_full = disk_is_full(&room);
    trial.free_bytes = room.free_bytes;
    if (role != DISK_UNWRITTEN)
        trial.write = try_write(folder);
    if (role == DISK_UNWRITTEN || trial.write == DISK_WRITE_READ_ONLY)
        trial.is_read_only_for_all = is_read_only_for_all(folder);
    return trial;
}

uint64_t disk_probe_file_bytes(const char *folder)
{
    uint64_t bytes = 0;
    struct stat info;
    DIR *dir = opendir(folder);

    if (dir == nullptr)
        return 0;
    for (const struct dirent *entry = readdir(dir); entry != nullptr; entry = readdir(dir))
        if (fstatat(dirfd(dir), entry->d_name, &info, 0) == 0 && S_ISREG(info.st_mode))
            bytes += (uint64_t)info.st_size;
    (void)closedir(dir);
    return bytes;
}
