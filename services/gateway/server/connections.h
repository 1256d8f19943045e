/*
 * connections - the open connections: how many there are, and how long each step may take.
 *
 * Their first bytes choose the protocol (protocol.h). http2.h serves those of gRPC.
 * libmicrohttpd reads and writes the others, driven by our loop. Its own limits do not suffice: its
 * timeout counts only silence, it stops accepting when it is full, and it does not notice that a
 * suspended connection has hung up.
 */
#ifndef APM2_GATEWAY_CONNECTIONS_H
#define APM2_GATEWAY_CONNECTIONS_H

#include "services/gateway/server/connection_state.h"

[[nodiscard]] enum apm_err connections_start(struct server *server,
                                             struct error_detail *ret_detail);
void connections_stop(struct server *server);
/* Takes the descriptor. False: it was turned away, which costs next to nothing. */
bool connections_add(const struct listener *listener, int fd, const union socket_address *peer,
                     socklen_t peer_size);
/* Tells the clients of gRPC to take new calls elsewhere. */
void connections_drain(struct connections *connections);
/* Reads requests, runs their handlers, and writes answers. */
void connections_turn(struct connections *connections);
bool connections_are_due(const struct connections *connections);
uint64_t connections_count(const struct connections *connections);

#endif
