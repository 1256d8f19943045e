#include <ctype.h>
#include <sodium.h>
#include <stdlib.h>
#include <strings.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/gateway/server/admission.h"
#include "services/gateway/server/answer.h"
#include "services/gateway/server/budget.h"
#include "services/gateway/server/caller_lookup.h"
#include "services/gateway/server/caller_session.h"
#include "services/gateway/server/stream.h"
#include "services/gateway/server/timers.h"
#include "services/gateway/server/token_check.h"
#include "common/platform/os/mem.h"

constexpr unsigned KEYS_WAIT_MS = 4000;
constexpr unsigned KEYS_LOOK_MS = 20;
constexpr unsigned KEYS_WAITING_MAX = 1024;
constexpr unsigned CREDENTIAL_LOOK_MS = 5000;

/* ---- credentials ---- */

struct finding {
    struct caller *caller;
    const char *kind; /* of the credentials that were shown; nullptr: none */
    const char *trouble;
    enum jwt_verdict verdict; /* of an OIDC token that is refused */
};

static const struct finding unknown_token = {
    .kind = "token", .trouble = "no caller has this token: it is mistyped, replaced or revoked"};

static void log_wrong(const struct exchange *exchange, const char *kind, const char *cause)
{
    char peer[INET6_ADDRSTRLEN];

    socket_address_text(&exchange->connection->peer, peer);
    LOG_WARN("wrong_credentials", F_STR("peer", peer), F_STR("kind", kind), F_STR("cause", cause));
}

/* nullptr: the header has another scheme. */
static const char *after_scheme(const char *header, const char *scheme)
{
    size_t size = strlen(scheme);

    if (strncasecmp(header, scheme, size) != 0 || header[size] != ' ')
        return nullptr;
    return header + size + strspn(header + size, " ");
}

static void look_for_keys(void *state)
{
    struct exchange *exchange = state;

    if (exchange->is_over)
        return;
    tokens_turn(exchange->server);
    if (exchange->n_news_seen == exchange->server->tokens.n_news &&
        clock_mono_ms() < exchange->keys_until_ms)
        timer_set(&exchange->credential_end, exchange->server, KEYS_LOOK_MS, look_for_keys,
                  exchange);
    else if (exchange->retry_sign_in != nullptr)
        exchange->retry_sign_in(exchange->state);
    else
        exchange->transport->on_turn(exchange);
}

/* An issuer may sign with a new key as soon as it has published it. False: it may not wait. */
static bool await_keys(struct exchange *exchange)
{
    struct tokens *tokens = &exchange->server->tokens;

    if (exchange->keys_until_ms == 0)
        exchange->keys_until_ms = clock_mono_ms() + KEYS_WAIT_MS;
    if (tokens->n_waiting == KEYS_WAITING_MAX || clock_mono_ms() >= exchange->keys_until_ms)
        return false;
    exchange->awaits_keys = true;
    exchange->n_news_seen = tokens->n_news;
    tokens->n_waiting++;
    timer_set(&exchange->credential_end, exchange->server, KEYS_LOOK_MS, look_for_keys, exchange);
    return true;
}

static void end_wait(struct exchange *exchange)
{
    exchange->server->tokens.n_waiting -= exchange->awaits_keys;
    exchange->awaits_keys = false;
}

/* It logs a refusal itself, with the details. */
static struct finding find_by_jwt(struct exchange *exchange, struct span token)
{
    struct token_result result;

    token_check(exchange->server, token, exchange->keys_until_ms == 0, &result);
    if (result.meaning != nullptr) {
        exchange->credential = (struct caller_credential){.hash = result.meaning->credential};
        exchange->credential_ends_ms = result.meaning->ends_ms;
        free(exchange->subject);
        exchange->subject = mem_strdup(result.meaning->subject);
        return (struct finding){.caller = result.meaning->caller};
    }
    if (!result.may_change || !await_keys(exchange))
        LOG_WARN("token_refused", F_STR("cause", jwt_verdict_text(result.verdict)),
                 F_STR("detail", result.detail));
    return (struct finding){nullptr, "oidc", jwt_verdict_text(result.verdict), result.verdict};
}

/* A token that was read from a file may bring its line's end along. */
static struct span without_line_end(struct span token)
{
    while (token.size > 0 && isspace(token.data[token.size - 1]))
        token.size--;
    return token;
}

static struct finding find_by_token(struct exchange *exchange, struct span token)
{
    token = without_line_end(token);
    /* Our own tokens are short, and have no dot. */
    if (token.size > JWT_BYTES_MAX || memchr(token.data, '.', token.size) != nullptr)
        return find_by_jwt(exchange, token);
    struct finding found = unknown_token;
    exchange->credential = (struct caller_credential){.hash = caller_token_hash(token)};
    found.caller = callers_find_credential(&exchange->server->callers, &exchange->credential);
    return found;
}

/* A user name chooses among the callers that an OIDC token matches. Any other name is ignored. */
static struct finding find_by_password(struct exchange *exchange, struct span user,
                                       struct span token)
{
    char name[CALLER_NAME_MAX + 1];
    const struct caller *named = span_to_text(user, name, sizeof(name))
                                     ? callers_find_name(&exchange->server->callers, name)
                                     : nullptr;

    if (named == nullptr || named->issuers[0] == nullptr ||
        memchr(token.data, '.', token.size) == nullptr)
        return find_by_token(exchange, token);
    char *both = mem_printf("%s:%.*s", name, (int)token.size, (const char *)token.data);
    const struct span credentials = without_line_end(span_of_text(both));
    struct token_result trial;

    token_check(exchange->server, credentials, false, &trial);
    const struct finding found =
        trial.has_claims ? find_by_jwt(exchange, credentials) : find_by_token(exchange, token);
    free(both);
    return found;
}

static struct finding find_by_basic(struct exchange *exchange, const char *encoded)
{
    const size_t capacity = strlen(encoded);
    uint8_t *plain = mem_new(1, capacity + 1);
    size_t size = 0;
    struct finding found = {.kind = "token",
                            .trouble = "Basic credentials are USER:TOKEN in base64"};

    const bool is_base64 = sodium_base642bin(plain, capacity, encoded, capacity, " \t", &size,
                                             nullptr, sodium_base64_VARIANT_ORIGINAL) == 0;
    const uint8_t *colon = is_base64 ? memchr(plain, ':', size) : nullptr;
    if (colon != nullptr)
        found = find_by_password(exchange, span_of(plain, (size_t)(colon - plain)),
                                 span_of(colon + 1, size - (size_t)(colon + 1 - plain)));
    free(plain);
    return found;
}

/* etcd's clients send the token without a scheme. */
static struct finding find_by_header(struct exchange *exchange, const char *header)
{
    const char *basic = after_scheme(header, "Basic"), *bearer = after_scheme(header, "Bearer");
    const char *token = bearer != nullptr ? bearer : header;

    if (basic != nullptr)
        return find_by_basic(exchange, basic);
    return find_by_token(exchange, span_of(token, strcspn(token, " \t")));
}

/* Parsing it would cost more than the rest of a request, so the connection keeps the result. */
static enum tls_client look_at_certificate(struct connection *connection)
{
    if (connection->tls == nullptr)
        return TLS_CLIENT_NONE;
    if (clock_wall_ms() < connection->certificate_ends_ms)
        return TLS_CLIENT_SHOWN;
    return tls_client_fingerprint(connection->tls_session, &connection->fingerprint,
                                  &connection->certificate_ends_ms);
}

/* A caller with the certificate's fingerprint goes before those with its authority. */
static struct finding find_by_certificate(struct exchange *exchange)
{
    struct connection *connection = exchange->connection;
    const struct callers *callers = &exchange->server->callers;
    struct client_verdict *verdict = &connection->verdict;

    exchange->credential = (struct caller_credential){true, connection->fingerprint};
    exchange->credential_ends_ms = connection->certificate_ends_ms;
    struct caller *caller = callers_find_credential(callers, &exchange->credential);
    if (caller != nullptr)
        return (struct finding){.caller = caller};
    if (connection->n_changes_judged != callers->n_changes || clock_wall_ms() >= verdict->ends_ms) {
        const struct client_chain chain = tls_client_chain(connection->tls_session);
        *verdict = callers_judge_chain(callers, &chain);
        connection->n_changes_judged = callers->n_changes;
        if (verdict->flaw != nullptr)
            verdict->ends_ms = clock_wall_ms() + CREDENTIAL_LOOK_MS;
    }
    if (verdict->flaw != nullptr)
        return (struct finding){.kind = "certificate", .trouble = verdict->flaw};
    exchange->credential.hash = verdict->id;
    exchange->credential_ends_ms = verdict->ends_ms;
    return (struct finding){.caller = callers_find_credential(callers, &exchange->credential),
                            .kind = "certificate",
                            .trouble = "its authority has been replaced"};
}

static struct finding find_caller(struct exchange *exchange)
{
    const struct connection *connection = exchange->connection;
    const struct callers *callers = &exchange->server->callers;
    const char *header = exchange_header(exchange, "Authorization");

    if (header == nullptr)
        header = exchange_header(exchange, "Grpc-Metadata-Token");
    if (header != nullptr && header[0] != 0)
        return find_by_header(exchange, header);
    const enum tls_client certificate = look_at_certificate(exchange->connection);
    exchange->showed_certificate = certificate != TLS_CLIENT_NONE;
    switch (certificate) {
    case TLS_CLIENT_SHOWN:
        return find_by_certificate(exchange);
    case TLS_CLIENT_EXPIRED:
        return (struct finding){.kind = "certificate",
                                .trouble =
                                    "the client certificate has expired, or is not valid yet"};
    case TLS_CLIENT_NONE:
        break;
    }
    if (exchange_is_listener_bound(exchange))
        return (struct finding){
            .caller = callers_find_name(callers, connection->listener->url.caller),
            .trouble = "the caller that this listener is bound to does not exist: add it "
                       "with `apm2 gateway add`, or send a token"};
    return (struct finding){.trouble =
                                "send a caller's token, as in \"Authorization: Bearer TOKEN\"; "
                                "`apm2 gateway add` creates one"};
}

/* False: the trouble is that the credentials are wrong or missing. */
static bool refuse_for_other_cause(struct exchange *exchange, const struct finding *found)
{
    if (found->verdict == JWT_TOO_LARGE)
        exchange_refuse(exchange, REFUSAL_LARGE_TOKEN, "%s", found->trouble);
    else if (found->verdict == JWT_NO_KEYS)
        exchange_refuse(exchange, REFUSAL_UNAVAILABLE, "%s", found->trouble);
    return found->verdict == JWT_TOO_LARGE || found->verdict == JWT_NO_KEYS;
}

static bool needs_name(struct exchange *exchange, const struct caller *caller, struct span token)
{
    struct token_result alone;

    if (memchr(token.data, '.', token.size) == nullptr)
        return false;
    token_check(exchange->server, without_line_end(token), false, &alone);
    return alone.meaning == nullptr || alone.meaning->caller != caller;
}

enum sign_in exchange_sign_in(struct exchange *exchange, const char *name, const char *password,
                              void (*retry)(void *state))
{
    end_wait(exchange);
    exchange->retry_sign_in = retry;
    const struct finding found =
        find_by_password(exchange, span_of_text(name), span_of_text(password));

    if (exchange->awaits_keys)
        return SIGN_IN_TAKEN_OVER;
    if (found.caller != nullptr && strcmp(found.caller->file.name, name) == 0)
        return needs_name(exchange, found.caller, span_of_text(password)) ? SIGN_IN_NAMED
                                                                          : SIGN_IN_ACCEPTED;
    if (found.verdict != JWT_NO_KEYS)
        log_wrong(exchange, "password",
                  found.caller != nullptr ? "the user is not the caller whose token is the password"
                                          : found.trouble);
    return refuse_for_other_cause(exchange, &found) ? SIGN_IN_TAKEN_OVER : SIGN_IN_WRONG;
}

bool exchange_is_meant_for_us(const struct exchange *exchange, const char *name,
                              const char *password)
{
    if (strcmp(name, exchange->connection->listener->url.caller) == 0)
        return false; /* without credentials, the client is the very caller that it names */
    return strncmp(password, CALLER_TOKEN_BEGINNING, strlen(CALLER_TOKEN_BEGINNING)) == 0 ||
           strncmp(password, JWT_BEGINNING, strlen(JWT_BEGINNING)) == 0 ||
           callers_find_name(&exchange->server->callers, name) != nullptr;
}

/* ---- limits ---- */

static bool admit(struct exchange *exchange, struct caller *caller)
{
    const struct server_limits *limits = &exchange->server->limits;
    struct apm2_error_detail why;

    if (!caller_connect(caller, &why))
        exchange_refuse(exchange, REFUSAL_UNAVAILABLE,
                        "the gateway cannot open a session for this caller (%s): see its log",
                        why.error);
    if (!exchange->is_over)
        budget_attach(exchange, caller);
    if ((exchange->route->flags & ROUTE_WATCH) != 0 && caller->n_watches >= limits->n_watches)
        stream_refuse_watch(exchange);
    return !exchange->is_over;
}

/* The wall clock may be set meanwhile, so a long wait is cut into short ones. */
void admission_watch_credential(void *state)
{
    struct exchange *exchange = state;

    if (exchange->caller == nullptr || hash_is_zero(&exchange->credential.hash))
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
    end_wait(exchange);
    struct finding found = find_caller(exchange);

    if (exchange->awaits_keys)
        return false;
    if (found.caller != nullptr && found.caller->file.key_rights.n > 0 &&
        !exchange->api->checks_key_rights)
        found = (struct finding){
            .trouble =
                "this caller has rights by key, which only etcd's API knows; use another caller"};
    if (found.caller != nullptr && admit(exchange, found.caller))
        admission_watch_credential(exchange);
    if (found.caller != nullptr)
        return !exchange->is_over;
    if ((exchange->route->flags & ROUTE_OPEN) != 0)
        return true;
    if (found.kind != nullptr && found.verdict != JWT_NO_KEYS)
        log_wrong(exchange, found.kind, found.trouble);
    if (exchange->credential.is_certificate)
        exchange_refuse(exchange, REFUSAL_WRONG_CREDENTIALS,
                        "no caller has this client certificate: %s; see `apm2 gateway list`",
                        found.trouble);
    else if (!refuse_for_other_cause(exchange, &found))
        exchange_refuse(exchange,
                        found.kind != nullptr ? REFUSAL_WRONG_CREDENTIALS : REFUSAL_NO_CREDENTIALS,
                        "%s", found.trouble);
    return false;
}
