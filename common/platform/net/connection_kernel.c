#include "common/platform/net/connection_kernel.h"

#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/ioctl.h>

struct end connection_peer_of(int fd)
{
    struct end peer = {.size = sizeof(peer.address)};

    if (getpeername(fd, (struct sockaddr *)&peer.address, &peer.size) != 0)
        peer.size = 0;
    return peer;
}

struct address_text connection_address_of(const struct end *end)
{
    struct address_text address = {""};

    (void)getnameinfo((const struct sockaddr *)&end->address, end->size, address.text,
                      sizeof(address.text), nullptr, 0, NI_NUMERICHOST);
    return address;
}

/* libzmq owns the descriptor. It may have closed it and opened another under the same number. */
static bool is_still(const struct connection *connection)
{
    struct end now = connection_peer_of(connection->fd);

    return now.size > 0 && now.size == connection->peer.size &&
           memcmp(&now.address, &connection->peer.address, now.size) == 0;
}

uint16_t connection_port_of(int fd)
{
    union {
        struct sockaddr_storage any;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
    } own = {.any = {.ss_family = AF_UNSPEC}};
    socklen_t size = sizeof(own);

    if (getsockname(fd, (struct sockaddr *)&own.any, &size) != 0)
        return 0;
    if (own.any.ss_family == AF_INET6)
        return ntohs(own.in6.sin6_port);
    return own.any.ss_family == AF_INET ? ntohs(own.in.sin_port) : 0;
}

static bool read_info(int fd, struct tcp_info *info)
{
    socklen_t size = sizeof(*info);

    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, &size) == 0;
}

bool connection_traffic_of(int fd, struct traffic *ret_traffic)
{
    struct tcp_info info = {0};

    if (!read_info(fd, &info))
        return false;
    *ret_traffic = (struct traffic){info.tcpi_bytes_received, info.tcpi_bytes_acked};
    return true;
}

uint32_t connection_distance_us(int fd)
{
    struct tcp_info info = {0};

    return read_info(fd, &info) && info.tcpi_min_rtt != UINT32_MAX ? info.tcpi_min_rtt : 0;
}

uint64_t connection_queued_bytes(int fd)
{
    int n = 0;

    return ioctl(fd, FIONREAD, &n) == 0 && n > 0 ? (uint64_t)n : 0;
}

/* Connecting to nowhere also drops what the kernel has received. After shutdown(2) alone, libzmq
 * would still read all of that. */
bool connection_reset(const struct connection *connection)
{
    const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};

    return is_still(connection) && (connect(connection->fd, &nowhere, sizeof(nowhere)) == 0 ||
                                    shutdown(connection->fd, SHUT_RDWR) == 0);
}
