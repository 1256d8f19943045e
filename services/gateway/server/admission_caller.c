#include <sodium.h>
#include <strings.h>
#include <ctype.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/gateway/server/admission.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/timers.h"
#include "services/gateway/server/server.h"

#define BASIC_BYTES_MAX 512u
#define CREDENTIAL_LOOK_MS 5000u

/* ---- credentials ---- */

static void log_wrong(const struct exchange *exchange, const char *kind)
{
    char peer[INET6_ADDRSTRLEN];

    socket_address_text(&exchange->connection->peer, peer);
    LOG_WARN("wrong_credentials", F_STR("peer", peer), F_STR("kind", kind));
}

/* NULL: the header has another scheme. */
static const char *after_scheme(const char *header, const char *scheme)
{
    size_t size = strlen(scheme);

    if (strncasecmp(header, scheme, size) != 0 || header[size] != ' ')
        return NULL;
    return header + size + strspn(header + size, " ");
}

static struct caller *find_by_token(struct exchange *exchange, struct span token)
{
    /* A token that was read from a file may bring its line's end along. */
    while (token.size > 0 && isspace(token.data[token.size - 1]))
        token.size--;
    exchange->credential = (struct caller_credential){.hash = caller_token_hash(token)};
    return callers_find_credential(&exchange->server->callers, &exchange->credential);
}

/* The token alone identifies the caller, so any user name will do. */
static struct caller *find_by_basic(struct exchange *exchange, const char *encoded)
{
    uint8_t plain[BASIC_BYTES_MAX];
    size_t size = 0;

    if (sodium_base642bin(plain, sizeof(plain), encoded, strlen(encoded), " \t", &size, NULL,
                          sodium_base64_VARIANT_ORIGINAL) != 0)
        return NULL;
    const uint8_t *colon = memchr(plain, ':', size);
    if (colon == NULL)
        return NULL;
    return find_by_token(exchange, span_of(colon + 1, size - (size_t)(colon + 1 - plain)));
}

/* etcd's clients send the token without a scheme. */
static struct caller *find_by_header(struct exchange *exchange, const char *header)
{
    const char *basic = after_scheme(header, "Basic"), *bearer = after_scheme(header, "Bearer");
    const char *token = bearer != NULL ? bearer : header;

    if (basic != NULL)
        return find_by_basic(exchange, basic);
    return find_by_token(exchange, span_of(token, strcspn(token, " \t")));
}

struct finding {
    struct caller *caller;
    const char *kind; /* of the credentials that were shown; NULL: none */
    const char *trouble;
};

/* Parsing it would cost more than the rest of a request, so the connection keeps the result. */
static enum tls_client look_at_certificate(struct connection *connection)
{
    if (connection->tls == NULL)
        return TLS_CLIENT_NONE;
    if (clock_wall_ms() < connection->certificate_ends_ms)
        return TLS_CLIENT_SHOWN;
    return tls_client_fingerprint(connection_tls_session(connection), &connection->fingerprint,
                                  &connection->certificate_ends_ms);
}

static struct finding find_caller(struct exchange *exchange)
{
    const struct connection *connection = exchange->connection;
    const struct callers *callers = &exchange->server->callers;
    const char *header = exchange_header(exchange, "Authorization");

    if (header == NULL)
        header = exchange_header(exchange, "Grpc-Metadata-Token");
    if (header != NULL && header[0] != 0)
        return (struct finding){find_by_header(exchange, header), "token",
                                "no caller has this token: it is mistyped, replaced or revoked"};
    switch (look_at_certificate(exchange->connection)) {
    case TLS_CLIENT_SHOWN:
        exchange->credential = (struct caller_credential){true, connection->fingerprint};
        exchange->credential_ends_ms = connection->certificate_ends_ms;
        return (struct finding){callers_find_credential(callers, &exchange->credential),
                                "certificate",
                                "no caller has this client certificate: see `apm2 gateway list`"};
    case TLS_CLIENT_EXPIRED:
        return (struct finding){NULL, "certificate",
                                "the client certificate has expired, or is not valid yet"};
    case TLS_CLIENT_NONE:
        break;
    }
    if (exchange_is_listener_bound(exchange))
        return (struct finding){callers_find_name(callers, connection->listener->url.caller), NULL,
                                "the caller that this listener is bound to does not exist: add it "
                                "with `apm2 gateway add`, or send a token"};
    return (struct finding){NULL, NULL,
                            "send a caller's token, as in \"Authorization: Bearer TOKEN\"; "
                            "`apm2 gateway add` creates one"};
}

struct caller *exchange_sign_in(struct exchange *exchange, const char *name, const char *password)
{
    struct caller *caller = find_by_token(exchange, span_of(password, strlen(password)));

    if (caller != NULL && strcmp(caller->file.name, name) == 0)
        return caller;
    log_wrong(exchange, "password");
    return NULL;
}

/* ---- limits ---- */

bool admission_check_rate(struct exchange *exchange, struct caller *caller, uint64_t n_requests)
{
    uint64_t per_s = exchange->server->limits.rate, now_us = clock_mono_us();

    if (caller->rate.per_s != per_s)
        caller->rate = bucket_full(per_s, now_us);
    if (bucket_take(&caller->rate, n_requests, now_us))
        return true;
    exchange_refuse(exchange, REFUSAL_TOO_MANY,
                    "this caller sends more than %llu requests or KiB a second: slow down, or "
                    "raise gateway_caller_rate",
                    (unsigned long long)per_s);
    return false;
}

static bool admit(struct exchange *exchange, struct caller *caller)
{
    const struct server_limits *limits = &exchange->server->limits;
    struct apm2_error_detail why;

    if (caller->n_requests >= limits->n_requests)
        exchange_refuse(exchange, REFUSAL_TOO_MANY,
                        "this caller has %llu requests under way: wait for their answers, or raise "
                        "gateway_caller_requests",
                        (unsigned long long)caller->n_requests);
    else if ((exchange->route->flags & ROUTE_WATCH) != 0 && caller->n_watches >= limits->n_watches)
        stream_refuse_watch(exchange);
    else if (caller->n_bytes >= limits->n_bytes)
        exchange_refuse(exchange, REFUSAL_TOO_MANY,
                        "this caller's requests and unread answers fill gateway_caller_memory: "
                        "wait for the answers, and read them");
    else if (admission_check_rate(exchange, caller, 1) && !caller_connect(caller, &why))
        exchange_refuse(exchange, REFUSAL_UNAVAILABLE,
                        "the gateway cannot open a session for this caller (%s): see its log",
                        why.error);
    if (!exchange->is_over)
        exchange_attach(exchange, caller);
    return !exchange->is_over;
}

/* The wall clock may be set meanwhile, so a long wait is cut into short ones. */
void admission_watch_credential(void *state)
{
    struct exchange *exchange = state;

    if (exchange->caller == NULL || hash_is_zero(&exchange->credential.hash))
        return;
    uint64_t now_ms = clock_wall_ms(),
             end_ms = caller_file_accepts_until(&exchange->caller->file, &exchange->credential);
    if (exchange->credential_ends_ms != 0 && exchange->credential_ends_ms < end_ms)
        end_ms = exchange->credential_ends_ms;
    if (now_ms >= end_ms)
        exchange_interrupt(exchange);
    else if (end_ms != UINT64_MAX)
        timer_set(&exchange->credential_end, exchange->server,
                  end_ms - now_ms < CREDENTIAL_LOOK_MS ? end_ms - now_ms : CREDENTIAL_LOOK_MS,
                  admission_watch_credential, exchange);
}

bool admission_check_caller(struct exchange *exchange)
{
    const struct finding found = find_caller(exchange);

    if (found.caller != NULL && admit(exchange, found.caller))
        admission_watch_credential(exchange);
    if (found.caller != NULL)
        return !exchange->is_over;
    if ((exchange->route->flags & ROUTE_OPEN) != 0)
        return true;
    if (found.kind != NULL)
        log_wrong(exchange, found.kind);
    exchange_refuse(exchange,
                    found.kind != NULL ? REFUSAL_WRONG_CREDENTIALS : REFUSAL_NO_CREDENTIALS, "%s",
                    found.trouble);
    return false;
}
