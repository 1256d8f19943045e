#include "services/gateway/server/grpc.h"

#include <endian.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/server/admission.h"
#include "services/gateway/server/answer.h"
#include "services/gateway/server/connection.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/grpc_answer.h"
#include "services/gateway/server/gzip.h"
#include "services/gateway/server/request.h"
#include "services/gateway/server/stream.h"
#include "services/gateway/server/timers.h"

/* Of a header that stays in memory while the call lasts. */
constexpr unsigned LASTING_VALUE_BYTES_MAX = 512;
/* What a call takes here and in nghttp2, roughly. */
constexpr unsigned CALL_BYTES = 1536;
#define METADATA "Grpc-Metadata-"

static const char *const header_names[GRPC_HEADERS] = {
    ":method",       ":scheme", ":path",         ":authority", "content-type",      "grpc-timeout",
    "authorization", "token",   "grpc-encoding", "hasleader",  "client-api-version"};

static struct grpc_call *call_of(const struct exchange *exchange)
{
    return exchange->call;
}

/* ---- life ---- */

void grpc_call_free(struct grpc_call *call)
{
    exchange_free(call->exchange);
    timer_cancel(&call->deadline);
    timer_cancel(&call->stall);
    timer_cancel(&call->tidy);
    buf_release(&call->inflated);
    list_remove(&call->link);
    for (size_t i = 0; i < GRPC_HEADERS; i++)
        free(call->headers[i]);
    free(call->message);
    free(call);
}

/* ---- the request's head ---- */

bool grpc_call_on_header(struct grpc_call *call, struct span name, struct span value)
{
    const bool is_pseudo = name.size > 0 && name.data[0] == ':';
    size_t i = 0;

    while (i < GRPC_HEADERS && !span_eq(name, log_text(header_names[i])))
        i++;
    const bool is_kept = i < GRPC_HEADERS && call->headers[i] == nullptr;
    call->n_header_bytes += name.size + value.size;
    call->is_too_large |=
        call->n_header_bytes > GRPC_HEADER_BYTES_MAX ||
        (is_kept && i >= GRPC_FIRST_LASTING && value.size > LASTING_VALUE_BYTES_MAX);
    if (is_kept && !call->is_too_large)
        call->headers[i] = memcpy(mem_new(1, value.size + 1), value.data, value.size);
    /* RFC 9113, 8.2 and 8.3. http2.c has to turn nghttp2's own checks off. */
    call->is_malformed |= (is_pseudo && (!is_kept || call->has_plain_header)) ||
                          !nghttp2_check_header_name(name.data, name.size) ||
                          memchr(value.data, 0, value.size) != nullptr ||
                          span_eq(name, log_text("connection")) ||
                          span_eq(name, log_text("transfer-encoding"));
    call->has_plain_header |= !is_pseudo;
    return call->n_header_bytes <= GRPC_HEADER_READ_BYTES_MAX;
}

/* Metadata has the names under which etcd's JSON API takes it. */
static const char *header(const struct exchange *exchange, const char *name)
{
    if (strncmp(name, METADATA, strlen(METADATA)) == 0)
        name += strlen(METADATA);
    for (size_t i = 0; i < GRPC_HEADERS; i++)
        if (strcasecmp(name, header_names[i]) == 0)
            return call_of(exchange)->headers[i];
    return nullptr;
}

static void on_deadline(void *exchange)
{
    exchange_end_call(exchange, GRPC_CODE_DEADLINE, "context deadline exceeded");
}

/* Up to eight digits and a unit. Any other value is ignored. */
static void set_deadline(struct grpc_call *call, const char *text)
{
    static const struct {
        char unit;
        uint64_t times, per;
    } units[] = {{'H', 3600000, 1}, {'M', 60000, 1}, {'S', 1000, 1},
                 {'m', 1, 1},       {'u', 1, 1000},  {'n', 1, 1000000}};
    size_t n_digits = strspn(text, "0123456789");

    for (size_t i = 0; i < N_ELEMENTS(units) && n_digits > 0 && n_digits <= 8; i++) {
        if (text[n_digits] != units[i].unit)
            continue;
        /* Rounded up, so that the client's own deadline comes first. */
        const uint64_t left_ms = strtoull(text, nullptr, 10) * units[i].times / units[i].per + 2;
        call->exchange->client_deadline_ms = clock_mono_ms() + left_ms;
        timer_set(&call->deadline, call->exchange->server, left_ms, on_deadline, call->exchange);
    }
}

static bool find_route(struct exchange *exchange, const char *path)
{
    for (const struct api *const *api = exchange->server->apis; *api != nullptr; api++) {
        for (const struct route *route = (*api)->grpc_routes;
             route != nullptr && route->path != nullptr; route++) {
            exchange->api = *api;
            if (strcmp(route->path, path) == 0) {
                exchange->route = route;
                return true;
            }
        }
    }
    return false;
}

static bool is_streamed(const struct exchange *exchange)
{
    return (exchange->route->flags & ROUTE_STREAMED) != 0;
}

/* The status of HTTP for a request that is no call of gRPC, or 0. */
static unsigned judge_head(const struct grpc_call *call)
{
    const char *type = call->headers[GRPC_CONTENT_TYPE], *method = call->headers[GRPC_METHOD];

    if (call->is_malformed || method == nullptr || call->headers[GRPC_PATH] == nullptr)
        return MHD_HTTP_BAD_REQUEST;
    if (type == nullptr || strcspn(type, "+;") != strlen(GRPC_MEDIA_TYPE) ||
        strncmp(type, GRPC_MEDIA_TYPE, strlen(GRPC_MEDIA_TYPE)) != 0)
        return MHD_HTTP_UNSUPPORTED_MEDIA_TYPE;
    return strcmp(method, "POST") != 0 ? MHD_HTTP_METHOD_NOT_ALLOWED : 0;
}

static void go_on(struct grpc_call *call);

static void refuse_large_head(struct grpc_call *call)
{
    static const char cause[] =
        "apm2: too large: a call's headers may have 32 KiB, a token 12 KiB, "
        "and grpc-encoding, hasleader and client-api-version 512 bytes";

    LOG_WARN("headers_refused", F_STR("cause", cause), F_U64("bytes", call->n_header_bytes));
    metric_add(call->exchange->server->env->metrics, METRIC_gateway_refused_total, LABEL_too_large,
               1);
    grpc_answer_end(call->exchange, GRPC_CODE_EXHAUSTED, cause);
}

static void admit(struct grpc_call *call)
{
    struct exchange *exchange = call->exchange;
    const char *path = call->headers[GRPC_PATH];
    const unsigned status = judge_head(call);

    if (status != 0) {
        grpc_answer_refuse(call, status);
        return;
    }
    if (!find_route(exchange, path)) {
        char *text = mem_printf("apm2: unimplemented: the method %.200s", path);
        exchange_end_call(exchange, GRPC_CODE_UNIMPLEMENTED, text);
        free(text);
        return;
    }
    admission_name_site(
        exchange,
        log_text(call->headers[GRPC_AUTHORITY] != nullptr ? call->headers[GRPC_AUTHORITY] : ""));
    if (exchange->server->is_draining)
        exchange_interrupt(exchange);
    if (exchange->is_over || !admission_check_caller(exchange))
        return;
    if (call->headers[GRPC_TIMEOUT] != nullptr)
        set_deadline(call, call->headers[GRPC_TIMEOUT]);
    go_on(call);
}

/* A connection has thousands of calls, and a token's header alone may have 16 KiB. */
void grpc_call_on_head(struct grpc_call *call)
{
    if (call->is_too_large)
        refuse_large_head(call);
    else
        admit(call);
    for (size_t i = 0; i < GRPC_FIRST_LASTING && !call->exchange->awaits_keys; i++) {
        free(call->headers[i]);
        call->headers[i] = nullptr;
    }
}

/* ---- the request's messages ---- */

static size_t message_max(const struct exchange *exchange)
{
    return exchange->caller != nullptr ? GRPC_MESSAGE_BYTES_MAX
                                       : request_stranger_bytes_max(exchange);
}

static void refuse_size(struct exchange *exchange)
{
    if (!request_refuse_large_sign_in(exchange))
        grpc_answer_end(
            exchange, GRPC_CODE_EXHAUSTED,
            "grpc: received message larger than max (2 MiB, or 4 KiB without credentials)");
}

static size_t n_unread(const struct grpc_call *call)
{
    return call->exchange->body.size - call->n_read;
}

/* Of the next message with its prefix. 0: it is not known yet, or the call is over. */
static size_t next_size(const struct grpc_call *call)
{
    struct exchange *exchange = call->exchange;
    uint32_t length;

    if (exchange->is_over || n_unread(call) < GRPC_PREFIX_BYTES)
        return 0;
    memcpy(&length, exchange->body.data + call->n_read + 1, sizeof(length));
    if (be32toh(length) <= message_max(exchange))
        return GRPC_PREFIX_BYTES + be32toh(length);
    refuse_size(exchange);
    return 0;
}

/* Lets the client send the next message whole, and a window beyond it. */
static void open_window(struct grpc_call *call)
{
    const uint64_t end = call->exchange->n_received - n_unread(call) + next_size(call);
    const uint64_t wanted = end + (uint64_t)GRPC_WINDOW_BYTES;

    if (call->has_ended || call->n_allowed >= end + GRPC_WINDOW_BYTES / 4)
        return;
    (void)nghttp2_submit_window_update(call->session, 0, call->id,
                                       (int32_t)(wanted - call->n_allowed));
    call->n_allowed = wanted;
    connection_wake(call->exchange->connection);
}

/* Takes the next message, which is whole. The call may be over afterwards. */
static struct span take_message(struct grpc_call *call)
{
    struct exchange *exchange = call->exchange;
    const uint8_t *prefix = exchange->body.data + call->n_read;
    const struct span message =
        span_of(prefix + GRPC_PREFIX_BYTES, next_size(call) - GRPC_PREFIX_BYTES);
    const char *encoding = call->headers[GRPC_ENCODING];
    enum gzip_result result = GZIP_OK;

    call->n_read += GRPC_PREFIX_BYTES + message.size;
    if (prefix[0] == 0)
        return message;
    buf_release(&call->inflated);
    buf_init(&call->inflated, message_max(exchange));
    if (prefix[0] != 1 || encoding == nullptr || strcmp(encoding, "identity") == 0)
        grpc_answer_end(exchange, GRPC_CODE_INTERNAL,
                        "apm2: the message's flag does not match grpc-encoding");
    else if (strcmp(encoding, "gzip") != 0 && strcmp(encoding, "deflate") != 0)
        grpc_answer_end(exchange, GRPC_CODE_UNIMPLEMENTED,
                        "apm2: unimplemented: this compression; use gzip");
    else
        result = gzip_inflate(message, &call->inflated);
    if (result == GZIP_TOO_LARGE)
        refuse_size(exchange);
    else if (result == GZIP_DAMAGED)
        grpc_answer_end(exchange, GRPC_CODE_INTERNAL, "apm2: the compressed message is damaged");
    return span_of(buf_str(&call->inflated), call->inflated.size);
}

static void decode(struct exchange *exchange)
{
    struct grpc_call *call = call_of(exchange);

    if (is_streamed(exchange))
        return;
    if (exchange->body.data[0] == 0) {
        buf_consume(&exchange->body, GRPC_PREFIX_BYTES);
        return;
    }
    (void)take_message(call);
    buf_release(&exchange->body);
    exchange->body = call->inflated;
    call->inflated = (struct buf){.data = nullptr};
}

static void drop_read(void *state)
{
    struct grpc_call *call = state;
    struct buf *body = &call->exchange->body;
    const struct buf old = *body;

    buf_release(&call->inflated);
    if (call->exchange->is_over || call->n_read == 0)
        return;
    buf_init(body, old.max);
    if (call->n_read < old.size)
        (void)buf_append(body, old.data + call->n_read, old.size - call->n_read);
    free(old.data);
    call->n_read = 0;
    (void)request_hold_input(call->exchange, body->size);
}

static bool has_read_all(const struct exchange *exchange)
{
    return call_of(exchange)->has_ended && call_of(exchange)->n_read == exchange->body.size;
}

static bool next_message(struct exchange *exchange, struct span *ret_message)
{
    struct grpc_call *call = call_of(exchange);
    const size_t size = next_size(call);

    if (size == 0 || size > n_unread(call)) {
        if (call->has_ended && !has_read_all(exchange))
            grpc_answer_end(exchange, GRPC_CODE_INTERNAL, "apm2: the stream ends inside a message");
        else if (!exchange->is_over)
            open_window(call);
        return false;
    }
    if (!request_may_take_message(exchange))
        return false;
    *ret_message = take_message(call);
    request_count_message(exchange, ret_message->size);
    timer_set(&call->tidy, exchange->server, 0, drop_read, call);
    return !exchange->is_over;
}

/* A call with one message asks for its turn once it knows the message's size. */
static void go_on(struct grpc_call *call)
{
    struct exchange *exchange = call->exchange;

    if (exchange->awaits_keys)
        return;
    const bool is_unary = !is_streamed(exchange);
    const size_t size = is_unary ? next_size(call) : 0;

    if (size > 0 && size < n_unread(call))
        grpc_answer_end(exchange, GRPC_CODE_INTERNAL, "apm2: this method takes one message");
    else if (is_unary && call->has_ended && (size == 0 || size > n_unread(call)))
        grpc_answer_end(exchange, GRPC_CODE_INTERNAL, "apm2: the request has no whole message");
    if (exchange->is_over)
        return;
    if (!call->is_lined_up && (size > 0 || !is_unary)) {
        call->is_lined_up = true;
        if (!request_line_up(exchange, size, true))
            timer_cancel(&call->stall);
    }
    if (!exchange->has_turn) {
        (void)request_hold_input(exchange, CALL_BYTES + n_unread(call));
    } else if (is_unary && !call->has_ended) {
        open_window(call);
    } else if (exchange->has_input == nullptr) {
        timer_cancel(&call->stall);
        request_handle(exchange);
    } else {
        exchange->has_input(exchange->state);
    }
    if (!is_unary && exchange->has_turn && !exchange->is_over)
        (void)request_hold_input(exchange, n_unread(call));
}

static void on_turn(struct exchange *exchange)
{
    grpc_expect_progress(call_of(exchange), CONNECTION_REQUEST_MS);
    (exchange->awaits_keys ? grpc_call_on_head : go_on)(call_of(exchange));
}

void grpc_call_on_data(struct grpc_call *call, struct span part)
{
    struct exchange *exchange = call->exchange;

    if (exchange->is_over || exchange->route == nullptr)
        return;
    drop_read(call);
    exchange->n_received += part.size;
    if (!buf_append_span(&exchange->body, part))
        refuse_size(exchange);
    if (!is_streamed(exchange) && exchange->is_request && part.size >= KIB)
        grpc_expect_progress(call, CONNECTION_REQUEST_MS);
    go_on(call);
}

void grpc_call_on_end(struct grpc_call *call)
{
    call->has_ended = true;
    if (!call->exchange->is_over && call->exchange->route != nullptr)
        go_on(call);
}

/* ---- the transport ---- */

static void on_caller(struct exchange *exchange)
{
    connection_set_rank(exchange->connection, RANK_IN_USE);
}

static void wake(struct exchange *exchange)
{
    (void)nghttp2_session_resume_data(call_of(exchange)->session, call_of(exchange)->id);
    connection_wake(exchange->connection);
}

static const struct transport transport = {
    .header = header,
    .on_caller = on_caller,
    .on_turn = on_turn,
    .decode = decode,
    .begin_stream = grpc_answer_begin,
    .wake = wake,
    .cut = grpc_answer_cut,
    .next_message = next_message,
    .has_read_all = has_read_all,
    .add_message = grpc_answer_add,
    .end_call = grpc_answer_end,
};

struct grpc_call *grpc_call_new(struct connection *connection, nghttp2_session *session, int32_t id)
{
    struct grpc_call *call = mem_new(1, sizeof(*call));

    call->exchange = exchange_new(connection, &transport);
    call->exchange->call = call;
    call->session = session;
    call->id = id;
    call->n_allowed = GRPC_WINDOW_BYTES;
    grpc_expect_progress(call, CONNECTION_REQUEST_MS);
    return call;
}
