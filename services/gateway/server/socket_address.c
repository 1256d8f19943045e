#include "services/gateway/server/socket_address.h"

#include <arpa/inet.h>

void socket_address_text(const union socket_address *address, char ret_text[INET6_ADDRSTRLEN])
{
    const struct in6_addr *v6 = &address->v6.sin6_addr;

    ret_text[0] = 0;
    if (address->any.sa_family == AF_INET)
        (void)inet_ntop(AF_INET, &address->v4.sin_addr, ret_text, INET6_ADDRSTRLEN);
    else if (IN6_IS_ADDR_V4MAPPED(v6))
        (void)inet_ntop(AF_INET, &v6->s6_addr[12], ret_text, INET6_ADDRSTRLEN);
    else
        (void)inet_ntop(AF_INET6, v6, ret_text, INET6_ADDRSTRLEN);
}
