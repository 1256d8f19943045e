/* Calls that would change the real process or read the real machine. They get fixed answers. */
#include <errno.h>
#include <glob.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/platform/metric/metric_family.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

#define WRAP_AS(result, name)                                                                      \
    WRAP(long, name, void)                                                                         \
    {                                                                                              \
        return result;                                                                             \
    }

/* clang-format off */
WRAP_AS(0, chdir)
WRAP_AS(0, fcntl64)
WRAP_AS(0, ledger_modes_mend)
WRAP_AS(0, listen)
WRAP_AS(0, nice)
WRAP_AS(0, posix_fadvise64)
WRAP_AS(0, prctl)
WRAP_AS(0, pthread_sigmask)
WRAP_AS(0, setpriority)
WRAP_AS(0, setrlimit64)
WRAP_AS(0, setsockopt)
WRAP_AS(0, shutdown)
WRAP_AS(0, signal)
WRAP_AS(0, sigprocmask)
WRAP_AS(0, sync_file_range)
WRAP_AS(0, umask)
WRAP_AS(-1, getrlimit64)
WRAP_AS(-1, getsockname)
WRAP_AS(-1, getsockopt)
WRAP_AS(-1, inotify_init1)
WRAP_AS(-1, madvise)
WRAP_AS(-1, socket)
WRAP_AS(GLOB_NOMATCH, glob64)
WRAP_AS(DISK_USER, geteuid)
/* clang-format on */

WRAP(long, sysconf, int name)
{
    return name == _SC_NPROCESSORS_ONLN ? 2 : real_sysconf(name);
}

WRAP(struct metric_process, metric_process_of, const struct metrics *metrics)
{
    return (struct metric_process){0};
}
