/*
 * endpoint - a host and a port, for plain TCP. Looking up and connecting block.
 */
#ifndef APM2_ENDPOINT_H
#define APM2_ENDPOINT_H

#include <stdint.h>
#include <sys/socket.h>

/* For a name server. */
#define ENDPOINT_LOOKUP_MS 3000

struct endpoint {
    struct sockaddr_storage address;
    socklen_t size;
};

/* False: the name has no address, or nobody said so in time. */
bool endpoint_find(const char *host, uint64_t port, struct endpoint *ret_endpoint);
/* Whether the address is one of this host's. */
bool endpoint_is_local(const struct endpoint *endpoint);

/* These return 0 or errno. The caller closes the descriptor, which does not block. */
int endpoint_listen(const struct endpoint *at, int *ret_fd);
int endpoint_open(const struct endpoint *to, int timeout_ms, int *ret_fd);
/* Only begins to connect. Once the descriptor is writable, endpoint_error has the result. */
int endpoint_dial(const struct endpoint *to, int *ret_fd);
int endpoint_error(int fd);
/* Only finds out whether somebody listens. */
int endpoint_connect(const struct endpoint *to, int timeout_ms);

#endif
