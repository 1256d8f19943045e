/*
 * listener - TCP sockets that listen, and the address that stands for all of a host's.
 *
 * "::" means every IPv4 and IPv6 address, whatever net.ipv6.bindv6only says, and also where the
 * kernel has no IPv6. So it works on every host. "0.0.0.0" means every IPv4 address.
 */
#ifndef APM2_LISTENER_H
#define APM2_LISTENER_H

#include <sys/socket.h>

#define LISTENER_ALL "::"
#define LISTENER_ALL_IPV4 "0.0.0.0"

/* The address to bind for a setting's value: the value itself, except for "::" without IPv6. */
const char *listener_address(const char *setting);

/* A socket that does not block. Returns 0 or errno. */
int listener_open(const struct sockaddr *address, socklen_t size, int *ret_fd);

#endif
