#include "common/platform/service/confinement.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

/* Version 1 of cgroups writes "no limit" as a number above this. */
#define LIMIT_MAX (UINT64_C(1) << 60)

/* access(2) does not ask Landlock. */
static bool can_open(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd >= 0)
        (void)close(fd);
    return fd >= 0;
}

/* A container sees its own cgroup as the root. */
static uint64_t memory_limit(void)
{
    char text[32] = "";
    int fd = open("/sys/fs/cgroup/memory.max", O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        fd = open("/sys/fs/cgroup/memory/memory.limit_in_bytes", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    uint64_t limit = read(fd, text, sizeof(text) - 1) > 0 ? strtoull(text, NULL, 10) : 0;
    (void)close(fd);
    return limit < LIMIT_MAX ? limit : 0;
}

void confinement_describe(const struct conf *conf, struct buf *ret_json)
{
    struct rusage usage = {0};

    (void)getrusage(RUSAGE_SELF, &usage);
    buf_printf(ret_json,
               "{\"reads_key\":%s,\"memory_bytes\":%" PRIu64 ",\"memory_limit_bytes\":%" PRIu64 "}",
               can_open(conf_str(conf, SETTING_key_file)) ? "true" : "false",
               (uint64_t)usage.ru_maxrss * 1024, memory_limit());
}
