/*
 * http2 - a connection that speaks gRPC: its socket, its TLS session, and nghttp2 in between.
 *
 * Connections take turns, each with a bounded number of bytes. One whose client does not read is
 * not read either. grpc.h handles the calls.
 */
#ifndef APM2_HTTP2_H
#define APM2_HTTP2_H

#include <gnutls/gnutls.h>
#include <stdint.h>

#include "common/pure/base/list.h"

#define HTTP2_STREAMS_MAX 8192u
/* Until a call has shown a caller's credentials. */
#define HTTP2_STRANGER_STREAMS_MAX 256u
#define HTTP2_STRANGER_FRAMES_PER_S 2000u
/* Pings, cancellations, settings and other frames that carry no request. */
#define HTTP2_CONTROL_FRAMES_PER_S 20000u

struct connection;
struct http2;

void http2_begin(struct connection *connection);
void http2_shake_hands(struct http2 *http2);
/* What epoll has reported. */
void http2_hear(struct http2 *http2, uint32_t events);
void http2_drain(struct http2 *http2);
/* Serves the connections that are due, for about a millisecond, and frees those that were cut. */
void http2_turn(struct list *due);

#endif
