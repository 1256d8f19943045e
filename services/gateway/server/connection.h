/*
 * connection - one connection: its deadlines, its hang-up and its end.
 */
#ifndef APM2_GATEWAY_CONNECTION_H
#define APM2_GATEWAY_CONNECTION_H

#include "services/gateway/server/connection_state.h"

/* Sets the phase's deadline anew. */
void connection_enter(struct connection *connection, enum connection_phase phase);
void connection_set_rank(struct connection *connection, enum connection_rank rank);
/* Only inside a callback of libmicrohttpd for this connection. */
void connection_suspend(struct connection *connection);
/* There is something to write. */
void connection_wake(struct connection *connection);
/* Ends its exchange, and has it closed in the next turn. One that no library serves is freed at
 * once. */
void connection_cut(struct connection *connection);
/* Before a cut, or the kernel would keep the unread bytes for minutes. */
void connection_drop_output(const struct connection *connection);
/* Writes a last answer past libmicrohttpd, which cannot answer in the middle of a request. */
void connection_send_last(struct connection *connection, unsigned status, enum apm_err err,
                          const char *message);
/* What epoll has reported on `peers_fd`. It may free the connection. */
void connection_hear(struct connection *connection, uint32_t events);
/* libmicrohttpd is about to close it. Closing a socket with unread input would reset it, and the
 * client might lose the refusal of its oversized request. So the input is dropped for a while. */
void connection_linger(struct connection *connection);
void connection_free(struct connection *connection);

#endif
