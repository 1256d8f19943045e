#include "common/platform/os/memory_limit.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Version 1 of cgroups writes "no limit" as a number above this. */
#define LIMIT_MAX (UINT64_C(1) << 60)

/* The text is empty if the file cannot be read. */
static void read_text(const char *path, char *ret_text, size_t capacity)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t size = fd >= 0 ? read(fd, ret_text, capacity - 1) : 0;

    ret_text[size > 0 ? size : 0] = 0;
    if (fd >= 0)
        (void)close(fd);
}

/* `marker` stands before the process's group in /proc/self/cgroup. A container may see its own
 * group as the root, so the search always goes up to there. */
static uint64_t lowest_limit(const char *marker, const char *root, const char *file)
{
    char groups[PATH_MAX] = "\n", path[2 * PATH_MAX], text[32];
    uint64_t lowest = LIMIT_MAX;

    read_text("/proc/self/cgroup", groups + 1, sizeof(groups) - 1);
    char *found = strstr(groups, marker), *group = found != NULL ? found + strlen(marker) : groups;
    for (char *end = group + strcspn(group, "\n"); end != NULL; end = strrchr(group, '/')) {
        *end = 0;
        (void)snprintf(path, sizeof(path), "%s%s/%s", root, group, file);
        read_text(path, text, sizeof(text));
        const uint64_t limit = strtoull(text, NULL, 10);
        if (limit != 0 && limit < lowest)
            lowest = limit;
    }
    return lowest < LIMIT_MAX ? lowest : 0;
}

uint64_t memory_limit_of_cgroup(void)
{
    const uint64_t limit = lowest_limit("\n0::", "/sys/fs/cgroup", "memory.max");

    return limit != 0 ? limit
                      : lowest_limit(":memory:", "/sys/fs/cgroup/memory", "memory.limit_in_bytes");
}

uint64_t memory_of_host(void)
{
    return (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
}
