#include "services/gateway/server/http1.h"

#include <stdlib.h>
#include <strings.h>

#include "services/gateway/server/admission.h"
#include "services/gateway/server/answer.h"
#include "services/gateway/server/connection.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/http1_answer.h"
#include "services/gateway/server/request.h"
#include "services/gateway/server/router.h"

static struct connection *connection_of(struct MHD_Connection *http)
{
    return MHD_get_connection_info(http, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

void *http1_on_line(void *unused, const char *uri, struct MHD_Connection *http)
{
    (void)unused, (void)uri;
    connection_enter(connection_of(http), PHASE_READING);
    return nullptr;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libmicrohttpd's type */
size_t http1_keep_escapes(void *unused, struct MHD_Connection *http, char *text)
{
    (void)unused, (void)http;
    return strlen(text);
}

/* ---- the head ---- */

static bool is_for_monitoring(const char *path)
{
    return strcmp(path, "/livez") == 0 || strcmp(path, "/readyz") == 0 ||
           strcmp(path, "/metrics") == 0;
}

static bool check_route(struct exchange *exchange, const struct route_match *match,
                        const char *method, const char *path)
{
    if (match->route == nullptr && match->allowed[0] == 0) {
        exchange_refuse(exchange, REFUSAL_NO_ROUTE, "this gateway has no route %.200s%s", path,
                        is_for_monitoring(path) ? " at this port; see gateway_health_port" : "");
    } else if (match->route == nullptr) {
        exchange_add_header(exchange, "Allow", match->allowed);
        exchange_refuse(exchange, REFUSAL_WRONG_METHOD, "%.200s takes %s, not %.20s", path,
                        match->allowed, method);
    }
    return match->route != nullptr;
}

static void refuse_encoding(struct exchange *exchange)
{
    exchange_refuse(exchange, REFUSAL_MALFORMED,
                    "the URL must be percent-encoded UTF-8 without %%00; write %% itself as %%25");
}

static enum MHD_Result read_parameter(void *state, enum MHD_ValueKind, const char *raw_name,
                                      const char *raw_value)
{
    struct exchange *exchange = state;
    const char *given = raw_value != nullptr ? raw_value : "";
    char *name = url_decode(span_of(raw_name, strlen(raw_name)));
    char *value = url_decode(span_of(given, strlen(given)));
    const char *earlier =
        name != nullptr ? json_string_value(json_object_get(exchange->query, name)) : nullptr;

    if (name == nullptr || value == nullptr)
        refuse_encoding(exchange);
    else if (earlier != nullptr && (exchange->route->flags & ROUTE_REPEATS) != 0)
        (void)json_object_set_new(exchange->query, name, json_sprintf("%s,%s", earlier, value));
    else if (earlier != nullptr)
        exchange_refuse(exchange, REFUSAL_MALFORMED, "the parameter %.100s is given twice", name);
    else if (name[0] != 0 || value[0] != 0)
        (void)json_object_set_new(exchange->query, name, json_string(value));
    free(name);
    free(value);
    return exchange->is_over ? MHD_NO : MHD_YES;
}

static void read_target(struct exchange *exchange, const struct route_match *match)
{
    for (unsigned i = 0; i < match->n_arguments; i++) {
        exchange->arguments[i] = url_decode(match->arguments[i]);
        if (exchange->arguments[i] == nullptr)
            refuse_encoding(exchange);
    }
    exchange->query = json_object();
    (void)MHD_get_connection_values(exchange->connection->http, MHD_GET_ARGUMENT_KIND,
                                    read_parameter, exchange);
}

static unsigned body_max(const struct exchange *exchange)
{
    return exchange->route != nullptr && (exchange->route->flags & ROUTE_LARGE_BODY) != 0
               ? EXCHANGE_LARGE_BODY_BYTES_MAX
               : EXCHANGE_BODY_BYTES_MAX;
}

static void check_size(struct exchange *exchange, uint64_t size)
{
    if (size > body_max(exchange))
        exchange_refuse(exchange, REFUSAL_TOO_LARGE, "a request's body may have %u KiB at most",
                        body_max(exchange) / KIB);
    else if (size > request_stranger_bytes_max(exchange) && exchange->caller == nullptr &&
             !request_refuse_large_sign_in(exchange))
        exchange_refuse(exchange, REFUSAL_TOO_LARGE,
                        "without credentials, a request's body may have %u KiB at most",
                        REQUEST_STRANGER_BYTES_MAX / KIB);
}

struct framing {
    unsigned n_hosts, n_codings;
    const char *length;
    const char *flaw;
};

static enum MHD_Result count_header(void *state, enum MHD_ValueKind, const char *name,
                                    const char *value)
{
    struct framing *framing = state;

    framing->n_hosts += strcasecmp(name, "Host") == 0;
    framing->n_codings += strcasecmp(name, "Transfer-Encoding") == 0;
    if (strpbrk(name, " \t") != nullptr)
        framing->flaw = "a header's name must not contain a space";
    if (strcasecmp(name, "Content-Length") != 0 || value == nullptr)
        return MHD_YES;
    if (framing->length != nullptr && strcmp(framing->length, value) != 0)
        framing->flaw = "the request has two different values of Content-Length";
    framing->length = value;
    return MHD_YES;
}

/* What RFC 9112 (3.2, 5.1, 6.3) has a server refuse, because a proxy might read it in another way.
 * nullptr: nothing. */
static const char *find_framing_flaw(const struct exchange *exchange, const char *version)
{
    const char *coding = exchange_header(exchange, "Transfer-Encoding");
    bool is_1_0 = strcmp(version, MHD_HTTP_VERSION_1_0) == 0;
    struct framing framing = {0};

    (void)MHD_get_connection_values(exchange->connection->http, MHD_HEADER_KIND, count_header,
                                    &framing);
    if (framing.n_hosts > 1 || (framing.n_hosts == 0 && !is_1_0))
        return "the request needs exactly one Host header";
    if (coding != nullptr && (framing.length != nullptr || framing.n_codings > 1 || is_1_0 ||
                              strcasecmp(coding, "chunked") != 0))
        return "send either Content-Length or \"Transfer-Encoding: chunked\"";
    return framing.flaw;
}

/* Returns the path. A target such as http://HOST/PATH names the host in place of the header. */
static const char *split_target(const struct exchange *exchange, const char *target,
                                struct span *ret_host)
{
    const char *host = exchange_header(exchange, "Host");

    if (strncasecmp(target, "http://", 7) != 0 && strncasecmp(target, "https://", 8) != 0) {
        *ret_host = span_of(host, host != nullptr ? strlen(host) : 0);
        return target;
    }
    host = target + strcspn(target, "/") + 2;
    *ret_host = span_of(host, strcspn(host, "/"));
    return host[ret_host->size] != 0 ? host + ret_host->size : "/";
}

/* Returns whether an answer must not wait for the body. */
static bool read_head(struct exchange *exchange, const char *method, const char *target,
                      const char *version)
{
    struct span host;
    const char *path = split_target(exchange, target, &host);
    const char *flaw = find_framing_flaw(exchange, version);
    const struct route_match match = router_find(exchange->server->apis, method, path);
    const char *length = exchange_header(exchange, "Content-Length");
    const char *coding = exchange_header(exchange, "Transfer-Encoding");
    uint64_t size = length != nullptr ? strtoull(length, nullptr, 10) : 0;

    exchange->api = match.api;
    exchange->route = match.route;
    exchange->is_head = strcmp(method, "HEAD") == 0;
    exchange->is_read = exchange->is_head || strcmp(method, "GET") == 0;
    if (flaw != nullptr)
        exchange_refuse(exchange, REFUSAL_MALFORMED, "%s", flaw);
    else if (exchange->server->is_draining)
        exchange_interrupt(exchange);
    else if (admission_check_site(exchange, host) && check_route(exchange, &match, method, path) &&
             admission_check_caller(exchange))
        read_target(exchange, &match);
    if (exchange->awaits_keys)
        return false;
    check_size(exchange, size);
    if (!exchange->is_over)
        (void)request_line_up(exchange, coding != nullptr ? body_max(exchange) : size,
                              coding == nullptr);
    return size > body_max(exchange) || coding != nullptr || flaw != nullptr ||
           exchange_header(exchange, "Expect") != nullptr;
}

/* ---- the body ---- */

/* False: the connection has to be closed. */
static bool read_body(struct exchange *exchange, struct span part)
{
    exchange->n_received += part.size;
    if (exchange->n_received > body_max(exchange)) {
        metric_add(exchange->server->env->metrics, METRIC_gateway_refused_total, LABEL_too_large,
                   1);
        connection_send_last(exchange->connection, MHD_HTTP_CONTENT_TOO_LARGE, APM_ERR_TOO_LARGE,
                             "a request's body may have 128 KiB at most, or 2304 KiB with values");
        return false;
    }
    check_size(exchange, exchange->n_received);
    if (!exchange->is_over)
        (void)buf_append_span(&exchange->body, part);
    if (!exchange->is_over && exchange->caller != nullptr && part.size >= KIB)
        connection_enter(exchange->connection, PHASE_READING); /* a slow link gets more time */
    return true;
}

/* ---- the answer ---- */

static enum MHD_Result answer_or_wait(struct exchange *exchange)
{
    struct connection *connection = exchange->connection;
    struct MHD_Response *response = connection->response;

    if (response == nullptr) {
        connection_suspend(connection);
        return connection->is_suspended ? MHD_YES : MHD_NO;
    }
    connection->response = nullptr;
    connection_enter(connection, PHASE_WRITING);
    enum MHD_Result result = MHD_queue_response(connection->http, exchange->status, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result go_on(struct exchange *exchange, struct span part)
{
    if (part.size > 0)
        return read_body(exchange, part) ? MHD_YES : MHD_NO;
    if (!exchange->is_over)
        request_handle(exchange);
    return exchange->connection->rank == RANK_CUT ? MHD_NO : answer_or_wait(exchange);
}

/* A connection that is suspended here is not read. The library repeats this call afterwards. */
static enum MHD_Result await_turn(struct exchange *exchange)
{
    struct connection *connection = exchange->connection;

    connection->awaits_turn = !exchange->is_over && !exchange->has_turn;
    if (connection->awaits_turn || (exchange->is_over && connection->answers_early))
        return answer_or_wait(exchange);
    if (connection->phase == PHASE_WAITING)
        connection_enter(connection, PHASE_READING);
    return MHD_YES;
}

/* The first call brings the head, later ones the body, and those without data ask for the answer.
 * The parameters are the library's choice. */
/* NOLINTNEXTLINE(readability-function-size) */
enum MHD_Result http1_on_data(void *unused, struct MHD_Connection *http, const char *path,
                              const char *method, const char *version, const char *data,
                              size_t *size, void **context)
{
    struct connection *connection = connection_of(http);
    enum MHD_Result result = MHD_YES;

    (void)unused, (void)context;
    if (connection->rank == RANK_CUT)
        return MHD_NO;
    if (connection->exchange != nullptr && connection->awaits_turn) {
        if (connection->exchange->awaits_keys && !connection->exchange->is_over)
            connection->answers_early = read_head(connection->exchange, method, path, version);
        result = await_turn(connection->exchange);
    } else if (connection->exchange != nullptr) {
        result = go_on(connection->exchange, span_of(data, *size));
        *size = 0;
    } else {
        connection->exchange = exchange_new(connection, &http1_transport);
        connection->answers_early = read_head(connection->exchange, method, path, version);
        result = await_turn(connection->exchange);
    }
    exchanges_release(connection->server);
    return result;
}

void http1_on_end(void *unused, struct MHD_Connection *http, void **context,
                  enum MHD_RequestTerminationCode code)
{
    struct connection *connection = connection_of(http);

    (void)unused, (void)context, (void)code;
    if (connection->exchange != nullptr)
        exchange_free(connection->exchange);
    connection->exchange = nullptr;
    if (connection->response != nullptr)
        MHD_destroy_response(connection->response);
    connection->response = nullptr;
    connection_set_rank(connection, connection->rank == RANK_STRANGER ? RANK_STRANGER : RANK_IDLE);
    connection_enter(connection, PHASE_IDLE);
}
