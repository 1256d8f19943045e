/*
 * exchange_state - the server's side of exchange.h.
 *
 * An exchange begins with a request's head, and is freed when its transport has finished with the
 * request. In between it becomes over, and then its API's state is released.
 */
#ifndef APM2_GATEWAY_EXCHANGE_STATE_H
#define APM2_GATEWAY_EXCHANGE_STATE_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "services/gateway/server/server_state.h"
#include "services/gateway/server/transport.h"

/* Bytes that are counted in one account of the exchange's caller. */
struct charge {
    enum flow_account account;
    uint64_t n_bytes;
};

enum charge_kind { CHARGE_INPUT, CHARGE_BODY, CHARGE_STATE, CHARGE_UNREAD, CHARGE_BULK, CHARGES };

struct exchange {
    struct server *server;
    struct connection *connection;
    const struct transport *transport;
    void *call;            /* the transport's own */
    const struct api *api; /* nullptr: the path is in no API's realm */
    const struct route *route;
    bool is_head, is_read; /* HEAD; GET or HEAD */
    char base_url[URL_BYTES];
    char *arguments[EXCHANGE_ARGUMENTS_MAX];
    json_t *query, *json;
    struct buf body;
    uint64_t n_received;         /* bytes of the body, also those that were dropped */
    uint64_t arrived_us;         /* 0: its handler has not run */
    uint64_t client_deadline_ms; /* 0: the client has named none */
    struct list_link in_queue;
    uint64_t queued_ms;
    uint64_t n_expected; /* bytes of the body, at most */
    uint64_t n_paid_kib; /* that the rate has been charged for */
    bool has_turn, is_whole;

    /* What it takes of its caller's limits. */
    struct caller *caller;
    struct list_link of_caller;
    bool is_request;
    uint64_t n_watches;
    struct charge charges[CHARGES];

    void *state;
    void (*release)(void *state);
    bool is_over;
    struct list_link in_over; /* until its state is released */

    struct buf headers; /* name and value of each, with a 0 after both */
    unsigned status;
    bool is_sent_away;

    /* A stream, or a large answer. */
    struct list backlog;
    size_t backlog_bytes;
    uint64_t taken_ms; /* since when the client has read nothing of it */
    struct timer stall;
    bool is_stream, is_full;
    void (*has_room)(void *state);
    void (*has_input)(void *state);

    struct caller_credential credential; /* as it was shown; a zero hash: none */
    uint64_t credential_ends_ms; /* when its certificate or OIDC token expires; 0: it showed none */
    bool showed_certificate;     /* also one that has expired */
    struct timer credential_end;
    char *subject;            /* of its OIDC token, or nullptr */
    struct write_note *write; /* nullptr: it writes nothing, or has no such token */

    /* No known key fits its OIDC token, and the issuer's keys are being fetched. */
    bool awaits_keys;
    uint64_t keys_until_ms; /* 0: it has never waited */
    uint64_t n_news_seen;
    void (*retry_sign_in)(void *state); /* nullptr: the token is in the head */
};

#endif
