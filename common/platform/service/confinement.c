#include "common/platform/service/confinement.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/platform/os/memory_limit.h"

/* access(2) does not ask Landlock. */
static bool can_open(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd >= 0)
        (void)close(fd);
    return fd >= 0;
}

void confinement_describe(const struct conf *conf, struct buf *ret_json)
{
    struct rusage usage = {0};

    (void)getrusage(RUSAGE_SELF, &usage);
    buf_printf(ret_json,
               "{\"reads_key\":%s,\"memory_bytes\":%" PRIu64 ",\"memory_limit_bytes\":%" PRIu64 "}",
               can_open(conf_str(conf, SETTING_key_file)) ? "true" : "false",
               (uint64_t)usage.ru_maxrss * 1024, memory_limit_of_cgroup());
}
