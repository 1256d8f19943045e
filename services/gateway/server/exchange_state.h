/*
 * exchange_state - the server's side of exchange.h.
 *
 * An exchange begins with a request's head, and is freed when libmicrohttpd has finished with the
 * request. In between it becomes over, and then its API's state is released.
 */
#ifndef APM2_GATEWAY_EXCHANGE_STATE_H
#define APM2_GATEWAY_EXCHANGE_STATE_H

#include "services/gateway/server/connections.h"
#include "services/gateway/server/exchange.h"
#include "common/platform/keys/caller_file.h"

struct exchange {
    struct server *server;
    struct connection *connection;
    struct grpc_call *grpc; /* NULL: HTTP/1 */
    const struct api *api;  /* NULL: the path is in no API's realm */
    const struct route *route;
    bool is_head, is_read; /* HEAD; GET or HEAD */
    char base_url[URL_BYTES];
    char *arguments[EXCHANGE_ARGUMENTS_MAX];
    json_t *query, *json;
    struct buf body;
    uint64_t n_received; /* bytes of the body, also those that were dropped */
    uint64_t arrived_us; /* 0: its handler has not run */
    struct list_link in_unparsed;

    /* What it takes of its caller's limits. */
    struct caller *caller;
    struct list_link of_caller;
    bool is_request;
    uint64_t n_watches, n_bytes, n_bulk_bytes;

    void *state;
    void (*release)(void *state);
    bool is_over;
    struct list_link in_over; /* until its state is released */

    struct buf headers; /* name and value of each, with a 0 after both */
    unsigned status;
    struct MHD_Response *response; /* until it is queued */

    /* A stream, or a large answer. */
    struct list backlog;
    size_t backlog_bytes;
    bool is_stream, is_full;
    void (*has_room)(void *state);
    void (*has_input)(void *state);

    struct caller_credential credential; /* as it was shown; a zero hash: none */
    uint64_t credential_ends_ms; /* when its client certificate expires; 0: it showed none */
    struct timer credential_end;
};

/* ---- exchange.c ---- */

struct exchange *exchange_new(struct connection *connection);
/* It counts as a request of this caller from now on. */
void exchange_attach(struct exchange *exchange, struct caller *caller);
/* It is over. May be repeated. */
void exchange_finish(struct exchange *exchange);
/* Also releases its state. */
void exchange_free(struct exchange *exchange);

/* Releases the state of all that are over. Call it after each callback into an API. */
void exchanges_release(struct server *server);
/* Ends a stream, and refuses a request that has no answer yet. */
void exchange_interrupt(struct exchange *exchange);
/* Interrupts and releases all of the caller's, which then have no caller. */
void exchanges_end_caller(struct caller *caller);

/* ---- answer.c ---- */

/* For the metrics. */
void answer_count(struct exchange *exchange, unsigned status);
/* Adds the headers, and has it written. */
void answer_give(struct exchange *exchange, unsigned status, const char *content_type,
                 struct MHD_Response *response);
/* Appends compact JSON and a newline, and drops the reference. */
void answer_print(json_t *json, struct buf *text);

/* ---- stream.c ---- */

/* Its caller has too many. */
void stream_refuse_watch(struct exchange *exchange);

/* Something was added to its backlog. */
void stream_note_backlog(struct exchange *exchange);

/* ---- backlog.c ---- */

/* A response that delivers the backlog: `size` bytes, or MHD_SIZE_UNKNOWN for a stream. */
struct MHD_Response *backlog_response(struct exchange *exchange, uint64_t size);
void backlog_append(struct exchange *exchange, struct span bytes);
/* Appends room for so many bytes. */
uint8_t *backlog_extend(struct exchange *exchange, size_t size);
/* Asks the API for more if a full backlog has drained. */
void backlog_refill(struct exchange *exchange);
/* Moves bytes of the first piece, which exists, to `out`. Returns how many. */
size_t backlog_take(struct exchange *exchange, void *out, size_t capacity);
void backlog_drop(struct exchange *exchange);

#endif
