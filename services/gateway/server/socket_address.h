/*
 * socket_address - an address of IPv4 or IPv6, and its text.
 */
#ifndef APM2_GATEWAY_SOCKET_ADDRESS_H
#define APM2_GATEWAY_SOCKET_ADDRESS_H

#include <netinet/in.h>

union socket_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* Without brackets; an IPv4 address also if it is mapped into IPv6. */
void socket_address_text(const union socket_address *address, char ret_text[INET6_ADDRSTRLEN]);

#endif
