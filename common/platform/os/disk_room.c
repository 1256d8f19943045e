#include "common/platform/os/disk_room.h"

#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

constexpr unsigned FREE_FILES_LEAST = 100;

bool disk_room_of(const char *dir, struct disk_room *ret_room)
{
    struct statvfs disk;

    if (statvfs(dir, &disk) != 0)
        return false;
    ret_room->free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    /* Some file systems do not count files. */
    ret_room->lacks_files = disk.f_files > 0 && disk.f_favail < FREE_FILES_LEAST;
    ret_room->is_read_only = (disk.f_flag & ST_RDONLY) != 0;
    return true;
}

bool disk_is_full(const struct disk_room *room)
{
    return room->free_bytes < DISK_FULL_BYTES || room->lacks_files;
}

void disk_folder_of(const char *file, char *ret_dir, size_t capacity)
{
    const char *last = strrchr(file, '/');

    if (last == nullptr)
        (void)snprintf(ret_dir, capacity, ".");
    else
        (void)snprintf(ret_dir, capacity, "%.*s", last == file ? 1 : (int)(last - file), file);
}

void disk_of_database(const char *data_dir, char *ret_dir, size_t capacity)
{
    const char *last = strrchr(data_dir, '/');
    int size = last != nullptr ? (int)(last - data_dir) : 0;

    (void)snprintf(ret_dir, capacity, "%.*s/pg", size, data_dir);
    if (access(ret_dir, F_OK) != 0)
        (void)snprintf(ret_dir, capacity, "%s/postgresql", data_dir);
    if (access(ret_dir, F_OK) != 0)
        (void)snprintf(ret_dir, capacity, "/var/lib/postgresql");
}
