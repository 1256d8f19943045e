/*
 * listeners - the sockets of gateway_listen. They hand each new connection to connections.h.
 */
#ifndef APM2_GATEWAY_LISTENERS_H
#define APM2_GATEWAY_LISTENERS_H

#include "services/gateway/server/pending.h"
#include "services/gateway/server/url.h"

#define LISTENERS_MAX 16u

struct server;

struct listener {
    struct server *server;
    struct url url;
    int fd;             /* -1: closed */
    struct timer pause; /* while no descriptor is free */
};

struct listeners {
    uint32_t n;
    struct listener list[LISTENERS_MAX];
};

/* Reads the setting, and opens nothing yet. CONFIG, also if a listener would be unprotected. */
WARN_UNUSED enum apm_err listeners_read(const char *setting, struct listeners *ret_listeners,
                                        struct error_detail *ret_detail);
bool listeners_use_tls(const struct listeners *listeners);

WARN_UNUSED enum apm_err listeners_open(struct server *server, struct error_detail *ret_detail);
/* May be repeated. */
void listeners_close(struct listeners *listeners);

#endif
