/*
 * exchange - one request and its answer.
 *
 * A handler answers at once, or keeps state and answers later, or begins a stream. An exchange is
 * over when it is answered, its stream has ended, its client has hung up or stopped reading, its
 * caller is revoked, or the gateway stops. Its state is then released: after the running callback
 * has returned, and before any other one runs. Until then, all that the exchange has returned stays
 * valid, and further answers are ignored.
 */
#ifndef APM2_GATEWAY_EXCHANGE_H
#define APM2_GATEWAY_EXCHANGE_H

#include <jansson.h>

#include "common/platform/conf/conf.h"
#include "common/platform/os/buf.h"
#include "services/gateway/server/caller.h"

#define EXCHANGE_BODY_BYTES_MAX (128u * 1024u)
#define EXCHANGE_LARGE_BODY_BYTES_MAX (2304u * 1024u) /* 1.5 MiB in base64, and names */
#define EXCHANGE_ANSWER_BYTES_MAX (16u * 1024u * 1024u)
#define EXCHANGE_BACKLOG_BYTES_MAX (256u * 1024u)

struct exchange;

/* ---- the request ---- */

/* nullptr only for ROUTE_OPEN, and in an API's `refuse`. */
struct caller *exchange_caller(const struct exchange *exchange);
/* The caller_state of the API that serves this exchange. nullptr: it has no caller. */
void *exchange_caller_state(const struct exchange *exchange);
/* The subject of its OIDC token, as oidc_rule_subject. nullptr: it showed other credentials. */
const char *exchange_subject(const struct exchange *exchange);
/* Its credentials are a client certificate, accepted or not. */
bool exchange_showed_certificate(const struct exchange *exchange);
enum exchange_scheme { SCHEME_NONE, SCHEME_BASIC, SCHEME_BEARER };
/* How its header Authorization carries a token. */
enum exchange_scheme exchange_scheme(const struct exchange *exchange);
/* The setting gateway_sign_out_url, if a JWT came as a proxy sends it, accepted or not; or nullptr.
 */
const char *exchange_sign_out_url(const struct exchange *exchange);
/* nullptr only in an API's `refuse`. */
const struct route *exchange_route(const struct exchange *exchange);
/* What the route's i-th "{}" or "{*}" has matched. It is decoded, and UTF-8 without a 0 byte. */
const char *exchange_argument(const struct exchange *exchange, unsigned i);
/* The query's parameters as an object of strings, decoded likewise. A repeated one is refused. */
json_t *exchange_query(const struct exchange *exchange);
/* nullptr: there is none. */
const char *exchange_header(const struct exchange *exchange, const char *name);
/* The body, whatever its Content-Type: always an object, and empty if there was no body. Borrowed,
 * and the handler may change it. nullptr for ROUTE_RAW_BODY. */
json_t *exchange_json(const struct exchange *exchange);
struct span exchange_body(const struct exchange *exchange);
/* When the whole request had been read, by clock_mono_ms. */
uint64_t exchange_arrived_ms(const struct exchange *exchange);
/* How long one request may wait for the cluster: the setting gateway_timeout. */
uint64_t exchange_timeout_ms(const struct exchange *exchange);

enum sign_in {
    SIGN_IN_ACCEPTED, /* the password also serves as token, with or without "Bearer" */
    SIGN_IN_NAMED,    /* likewise, but only as NAME:PASSWORD, because it matches several callers */
    SIGN_IN_WRONG,
    SIGN_IN_TAKEN_OVER, /* the server has refused the exchange, or will call `retry` */
};
/* For ROUTE_SIGN_IN. If an issuer's keys have to be fetched first, `retry` gets the exchange's
 * state afterwards, and calls this again. */
enum sign_in exchange_sign_in(struct exchange *exchange, const char *name, const char *password,
                              void (*retry)(void *state));
/* For wrong credentials: they name another caller, or have a token but not the bound name. */
bool exchange_is_meant_for_us(const struct exchange *exchange, const char *name,
                              const char *password);
/* The listener takes requests without credentials. */
bool exchange_is_listener_bound(const struct exchange *exchange);

/* This gateway's base URL as the client has named it: "http://127.0.0.1:2379". */
const char *exchange_base_url(const struct exchange *exchange);
/* The base URLs of the organisation's gateways, up to a nullptr: the setting gateway_urls. If there
 * are none, exchange_base_url is the only one. */
const char *const *exchange_gateway_urls(const struct exchange *exchange);
/* The settings in force. A reload replaces them, so do not keep the pointer. */
const struct conf *exchange_conf(const struct exchange *exchange);
/* f + 1 validators have answered within the last seconds. */
bool exchange_is_ready(const struct exchange *exchange);
/* They have not for so long that it counts as an outage. */
bool exchange_lacks_quorum(const struct exchange *exchange);
/* The other half of /readyz: all APIs have loaded what they need at the start. */
bool exchange_has_loaded(const struct exchange *exchange);
bool exchange_is_stopping(const struct exchange *exchange);
/* The version of the rules in force a few seconds ago. UINT64_MAX: it is not known yet. */
uint64_t exchange_rules(const struct exchange *exchange);
/* Of genesis, for the chain's id and for checking proofs. */
struct apm2_cluster *exchange_cluster(const struct exchange *exchange);

/* ---- the log of writes with OIDC tokens ---- */

/* Before a write is sent: the first of the names that it changes, and their number. */
void exchange_note_write(struct exchange *exchange, struct span first_name, uint64_t n_names);
/* That write has taken effect. 0: it has changed nothing, or has no revision. */
void exchange_note_revision(struct exchange *exchange, uint64_t revision);

/* ---- state ---- */

/* `size` zeroed bytes, at most once. `release` (may be nullptr) cancels what the state still waits
 * for, and is the only notice of a hang-up. The server frees the bytes. */
void *exchange_keep(struct exchange *exchange, size_t size, void (*release)(void *state));

/* Counts memory against the caller's limit, at most until the exchange is over. */
void exchange_charge(struct exchange *exchange, uint64_t n_bytes);
void exchange_refund(struct exchange *exchange, uint64_t n_bytes);
bool exchange_fits(const struct exchange *exchange, uint64_t n_bytes);

/* ---- answers ---- */

/* Answers and messages above this size have a budget of their own, so that they never crowd out a
 * caller's small requests. */
#define EXCHANGE_BULK_BYTES (64u * 1024u)
/* False: the caller has yet to read too many of them. Try again later. */
bool exchange_has_bulk_room(const struct exchange *exchange);
/* Likewise for a message of a stream, of any size. */
bool exchange_can_afford(const struct exchange *exchange, size_t size);
/* An exchange without that room asks again after this time. */
#define EXCHANGE_BULK_PAUSE_MS 20u

/* Before the answer or the stream. Both are copied. The defaults are "Cache-Control: no-store" and
 * a Content-Security-Policy that allows nothing. */
void exchange_add_header(struct exchange *exchange, const char *name, const char *value);

/* Takes the reference. An answer beyond EXCHANGE_ANSWER_BYTES_MAX becomes REFUSAL_TOO_LARGE. */
void exchange_answer(struct exchange *exchange, unsigned status, json_t *body);
/* Answers with status 200 and a body of any size, whose memory it may take over. */
void exchange_answer_large(struct exchange *exchange, const char *content_type, struct buf *body);
/* Copies the bytes. */
void exchange_answer_bytes(struct exchange *exchange, unsigned status, const char *content_type,
                           struct span body);
#define EXCHANGE_BASIC_CHALLENGE "Basic realm=\"apm2\""
/* Through the API's `refuse`, as for the server's own refusals. */
void exchange_refuse(struct exchange *exchange, enum exchange_refusal_kind kind, const char *format,
                     ...) __attribute__((format(printf, 3, 4)));

/* ---- sending a client to another gateway ---- */

/* All attempts of one call have the same digest. Each that may be sent away is noted once. */
void exchange_note_attempt(struct exchange *exchange, uint64_t digest);
/* Before the error that does it, which then does not count as a failure of the gateway. */
void exchange_note_sent_away(struct exchange *exchange, uint64_t digest);
/* Its calls keep coming back, so no other gateway serves it. This is only known for gRPC. */
bool exchange_client_is_stuck(const struct exchange *exchange);

/* ---- streams ---- */

struct stream_options {
    const char *content_type;
    /* exchange_has_room is true again. Gets the exchange's state. May be nullptr. */
    void (*has_room)(void *state);
    void (*has_input)(void *state); /* for ROUTE_STREAMED: more has come, or its end */
    bool is_not_watch;              /* it does not count as one of the caller's watches */
};

/* Sends the head, with status 200. False: the caller has too many watches, and was refused. The
 * server notices a hang-up by itself, so a stream needs no filler. */
bool exchange_begin_stream(struct exchange *exchange, const struct stream_options *options);
/* Counts one more watch until the exchange is over, and no longer a request: for a long wait, or a
 * stream that carries several. False: the caller has too many, and nothing was sent. */
bool exchange_count_watch(struct exchange *exchange);

void exchange_uncount_watch(struct exchange *exchange);
/* Take the next item from a watch only while this is true; otherwise wait for `has_room`. */
bool exchange_has_room(const struct exchange *exchange);
/* One message, which is one HTTP chunk unless it exceeds about 26 KiB. False: the exchange is over,
 * perhaps because EXCHANGE_BACKLOG_BYTES_MAX of small messages were unread. */
bool exchange_send(struct exchange *exchange, struct span message);
/* Compact, and followed by a newline. Takes the reference. */
bool exchange_send_json(struct exchange *exchange, json_t *message);
/* What was sent is still delivered. */
void exchange_end_stream(struct exchange *exchange);

/* ---- gRPC: exchange_body is the request's message, and these replace the answers above ---- */

bool exchange_is_grpc(const struct exchange *exchange);
/* For ROUTE_STREAMED. The message is valid until the next call, or until the running callback
 * returns. False: none waits.
 */
bool exchange_next_message(struct exchange *exchange, struct span *ret_message);
bool exchange_has_read_all(const struct exchange *exchange);
/* Room for the next message, to be filled at once. nullptr: the exchange is over. */
uint8_t *exchange_add_message(struct exchange *exchange, size_t size);
void exchange_end_call(struct exchange *exchange, unsigned code, const char *message);

#endif
