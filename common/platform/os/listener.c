#include "common/platform/os/listener.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/os/socket_loan.h"

constexpr int BACKLOG = 64;

const char *listener_address(const char *setting)
{
    if (strcmp(setting, LISTENER_ALL) != 0)
        return setting;
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno == EAFNOSUPPORT ? LISTENER_ALL_IPV4 : setting;
    (void)close(fd);
    return setting;
}

int listener_open(const struct sockaddr *address, socklen_t size, int *ret_fd)
{
    const int on = 1, off = 0;
    int fd = socket_loan_take(address->sa_family);
    if (fd < 0)
        return errno;
    bool is_listening = (address->sa_family != AF_INET6 ||
                         setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off)) == 0) &&
                        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
                        bind(fd, address, size) == 0 && listen(fd, BACKLOG) == 0;
    if (!is_listening) {
        int why = errno;
        (void)close(fd);
        return why;
    }
    *ret_fd = fd;
    return 0;
}
