/*
 * transport - how an exchange reaches its client. http1.c and grpc.c each fill in this table.
 *
 * Admission, handlers and answers use only the table, so they depend on neither HTTP library. A
 * transport calls exchange_new, admission_check_caller, request_line_up, request_handle and
 * exchange_free, in this order, and takes what is to be sent from the exchange's backlog.
 */
#ifndef APM2_GATEWAY_TRANSPORT_H
#define APM2_GATEWAY_TRANSPORT_H

#include "common/pure/base/ids.h"

struct exchange;

struct transport {
    /* As exchange_header. */
    const char *(*header)(const struct exchange *exchange, const char *name);
    /* The request has shown a caller's credentials. */
    void (*on_caller)(struct exchange *exchange);
    /* It has waited in request_line_up, and its body may be read now. Or it has `awaits_keys`, and
     * the transport calls admission_check_caller again. */
    void (*on_turn)(struct exchange *exchange);
    /* Turns what was received into the body, just before the handler runs. It may refuse. */
    void (*decode)(struct exchange *exchange);
    /* Sends the head of a stream, whose messages follow in the backlog. */
    void (*begin_stream)(struct exchange *exchange, const char *content_type);
    /* The backlog has grown, or the exchange is over. */
    void (*wake)(struct exchange *exchange);
    /* Ends the exchange so that the client cannot take its answer for complete. */
    void (*cut)(struct exchange *exchange);

    /* Only for HTTP/1. If `body.data` is nullptr, the backlog has the body. */
    void (*answer)(struct exchange *exchange, unsigned status, const char *content_type,
                   struct span body);

    /* Only for gRPC; exchange.h describes them. */
    bool (*next_message)(struct exchange *exchange, struct span *ret_message);
    bool (*has_read_all)(const struct exchange *exchange);
    uint8_t *(*add_message)(struct exchange *exchange, size_t size);
    void (*end_call)(struct exchange *exchange, unsigned code, const char *message);
};

#endif
