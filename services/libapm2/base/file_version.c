#include "services/libapm2/base/file_version.h"

#include <string.h>
#include <sys/stat.h>

struct file_version file_version_of(const char *path)
{
    struct stat status;

    if (stat(path, &status) != 0)
        return (struct file_version){0};
    return (struct file_version){
        .device = status.st_dev,
        .inode = status.st_ino,
        .size = (uint64_t)status.st_size,
        .changed_ns =
            (uint64_t)status.st_ctim.tv_sec * 1000000000u + (uint64_t)status.st_ctim.tv_nsec,
    };
}

bool file_version_eq(const struct file_version *a, const struct file_version *b)
{
    return a->inode != 0 && memcmp(a, b, sizeof(*a)) == 0;
}
