/* libmicrohttpd needs real sockets, so a simulated gateway gets a daemon that stays idle. */
#include <microhttpd.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "tests/whole/system/wrap.h"

WRAP(union MHD_DaemonInfo *, MHD_start_daemon, unsigned flags, ...)
{
    union MHD_DaemonInfo *daemon = mem_new(1, sizeof(*daemon));

    daemon->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    return daemon;
}

WRAP(const union MHD_DaemonInfo *, MHD_get_daemon_info, const union MHD_DaemonInfo *daemon, ...)
{
    return daemon;
}

WRAP(void, MHD_stop_daemon, union MHD_DaemonInfo *daemon)
{
    (void)close(daemon->epoll_fd);
    free(daemon);
}
