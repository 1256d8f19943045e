#include "common/platform/net/endpoint.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/net/name_lookup.h"
#include "common/platform/os/listener.h"

bool endpoint_find(const char *host, uint64_t port, struct endpoint *ret_endpoint)
{
    struct host_numbers numbers = {.n = 0};
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = nullptr;
    char service[16];
    if (!host_is_number(host) && !name_lookup_wait(host, ENDPOINT_LOOKUP_MS, &numbers))
        return false;
    (void)snprintf(service, sizeof(service), "%llu", (unsigned long long)port);
    if (getaddrinfo(numbers.n > 0 ? numbers.text[0] : host, service, &hints, &found) != 0)
        return false;
    memcpy(&ret_endpoint->address, found->ai_addr, found->ai_addrlen);
    ret_endpoint->size = found->ai_addrlen;
    freeaddrinfo(found);
    return true;
}

bool endpoint_is_local(const struct endpoint *endpoint)
{
    union {
        struct sockaddr_storage storage;
        struct sockaddr any;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
    } at = {.storage = endpoint->address};
    int fd = socket(at.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    if (at.any.sa_family == AF_INET6)
        at.in6.sin6_port = 0;
    else
        at.in.sin_port = 0;
    bool is_local = bind(fd, &at.any, endpoint->size) == 0;
    (void)close(fd);
    return is_local;
}

static int hand_over(int fd, int why, int *ret_fd)
{
    if (why == 0)
        *ret_fd = fd;
    else
        (void)close(fd);
    return why;
}

int endpoint_listen(const struct endpoint *at, int *ret_fd)
{
    return listener_open((const struct sockaddr *)&at->address, at->size, ret_fd);
}

int endpoint_dial(const struct endpoint *to, int *ret_fd)
{
    int fd = socket(to->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return errno;
    bool has_begun =
        connect(fd, (const struct sockaddr *)&to->address, to->size) == 0 || errno == EINPROGRESS;
    return hand_over(fd, has_begun ? 0 : errno, ret_fd);
}

int endpoint_error(int fd)
{
    int why = 0;
    socklen_t size = sizeof(why);
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &why, &size) == 0 ? why : errno;
}

int endpoint_open(const struct endpoint *to, int timeout_ms, int *ret_fd)
{
    struct pollfd line = {.events = POLLOUT};
    int why = endpoint_dial(to, &line.fd);
    if (why != 0)
        return why;
    why = poll(&line, 1, timeout_ms) == 1 ? endpoint_error(line.fd) : ETIMEDOUT;
    return hand_over(line.fd, why, ret_fd);
}

int endpoint_connect(const struct endpoint *to, int timeout_ms)
{
    int fd = -1, why = endpoint_open(to, timeout_ms, &fd);
    if (why == 0)
        (void)close(fd);
    return why;
}
