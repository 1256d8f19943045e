/*
 * listeners - the sockets of gateway_listen. They hand each new connection to connections.h.
 */
#ifndef APM2_GATEWAY_LISTENERS_H
#define APM2_GATEWAY_LISTENERS_H

#include "services/gateway/server/connection_state.h"

/* Reads the setting, and opens nothing yet. CONFIG, also if a listener would be unprotected. */
[[nodiscard]] enum apm_err listeners_read(const char *setting, struct listeners *ret_listeners,
                                          struct error_detail *ret_detail);
bool listeners_use_tls(const struct listeners *listeners);
bool listeners_use_only_tls(const struct listeners *listeners);

[[nodiscard]] enum apm_err listeners_open(struct server *server, struct error_detail *ret_detail);
/* May be repeated. */
void listeners_close(struct listeners *listeners);

#endif
