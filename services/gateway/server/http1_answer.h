/*
 * http1_answer - the transport of HTTP/1: turns answers and streams into responses of
 * libmicrohttpd.
 */
#ifndef APM2_GATEWAY_HTTP1_ANSWER_H
#define APM2_GATEWAY_HTTP1_ANSWER_H

#include "services/gateway/server/transport.h"

extern const struct transport http1_transport;

#endif
