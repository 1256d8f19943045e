#include "common/platform/os/memory_limit.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Version 1 of cgroups writes "no limit" as a number above this. */
constexpr uint64_t LIMIT_MAX = UINT64_C(1) << 60;

/* The text is empty if the file cannot be read. */
static void read_text(const char *path, char *ret_text, size_t capacity)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t size = fd >= 0 ? read(fd, ret_text, capacity - 1) : 0;

    ret_text[size > 0 ? size : 0] = 0;
    if (fd >= 0)
        (void)close(fd);
}

static uint64_t lower_of(uint64_t limit, uint64_t other)
{
    return limit == 0 || (other != 0 && other < limit) ? other : limit;
}

/* `marker` stands before the process's group in /proc/self/cgroup. A container may see its own
 * group as the root, so the search always goes up to there. */
static uint64_t lowest_limit(const char *root, const char *marker, const char *hierarchy,
                             const char *file)
{
    char groups[PATH_MAX] = "\n", path[2 * PATH_MAX], text[32];
    uint64_t lowest = 0;

    (void)snprintf(path, sizeof(path), "%s/proc/self/cgroup", root);
    read_text(path, groups + 1, sizeof(groups) - 1);
    char *found = strstr(groups, marker),
         *group = found != nullptr ? found + strlen(marker) : groups;
    for (char *end = group + strcspn(group, "\n"); end != nullptr; end = strrchr(group, '/')) {
        *end = 0;
        (void)snprintf(path, sizeof(path), "%s/sys/fs/cgroup%s%s/%s", root, hierarchy, group, file);
        read_text(path, text, sizeof(text));
        lowest = lower_of(lowest, strtoull(text, nullptr, 10));
    }
    return lowest < LIMIT_MAX ? lowest : 0;
}

/* Above memory.high, which is systemd's MemoryHigh, the kernel slows the process to a crawl. */
uint64_t memory_limit_below(const char *root)
{
    const uint64_t limit = lower_of(lowest_limit(root, "\n0::", "", "memory.max"),
                                    lowest_limit(root, "\n0::", "", "memory.high"));

    return limit != 0 ? limit : lowest_limit(root, ":memory:", "/memory", "memory.limit_in_bytes");
}

uint64_t memory_limit_of_cgroup(void)
{
    return memory_limit_below("");
}

uint64_t memory_of_host(void)
{
    return (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
}
