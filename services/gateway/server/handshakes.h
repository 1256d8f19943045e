/*
 * handshakes - the order in which TLS handshakes take their steps.
 *
 * A step can take milliseconds, and anybody can ask for one. libmicrohttpd would take all that are
 * possible at once, and would spin while a client is silent. So a connection stays suspended during
 * its handshake, except for one run after input has arrived. Peers' addresses take turns.
 */
#ifndef APM2_GATEWAY_HANDSHAKES_H
#define APM2_GATEWAY_HANDSHAKES_H

#include <stdint.h>

#include "services/gateway/server/connection_state.h"

/* GnuTLS would collect a message of up to 16 MiB. */
#define HANDSHAKE_BYTES_MAX (32u * 1024u)

/* libmicrohttpd or http2.c has just taken the connection, and has not run since. */
void handshake_begin(struct connection *connection);
/* Its socket is ready for the next step. */
void handshake_line_up(struct connection *connection);
/* The connection is being closed. May be repeated. */
void handshake_abandon(struct connection *connection);

uint64_t handshakes_count_waiting(const struct handshakes *handshakes,
                                  const union socket_address *peer);

/* False: none waits. Otherwise wake `resumed`, let it take one step, and call handshakes_pause. */
bool handshakes_resume_next(struct handshakes *handshakes);
void handshakes_pause(struct handshakes *handshakes);

#endif
