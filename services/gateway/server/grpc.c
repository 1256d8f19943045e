#include "services/gateway/server/grpc.h"

#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/server/admission.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/request.h"
#include "services/gateway/server/server.h"
#include "services/gateway/server/timers.h"

#define PREFIX_BYTES 5u /* a flag for compression, and the message's size */
#define KEPT_VALUE_BYTES_MAX 512u
#define STATUS_TEXT_BYTES_MAX 2048u
#define CONTENT_TYPE "application/grpc"
#define METADATA "Grpc-Metadata-"

enum {
    CODE_DEADLINE = 4,
    CODE_EXHAUSTED = 8,
    CODE_UNIMPLEMENTED = 12,
    CODE_INTERNAL = 13,
    CODE_UNAVAILABLE = 14
};

static const char *const header_names[GRPC_HEADERS] = {
    ":path", ":authority", "content-type", "grpc-timeout", "authorization", "token", "hasleader"};

bool exchange_is_grpc(const struct exchange *exchange)
{
    return exchange->grpc != NULL;
}

/* ---- life ---- */

static void on_stall(void *state)
{
    struct grpc_call *call = state;
    struct exchange *exchange = call->exchange;

    metric_add(exchange->server->env->metrics, METRIC_gateway_cut_total,
               exchange->status != 0 ? LABEL_slow_reader : LABEL_slow_request, 1);
    (void)nghttp2_submit_rst_stream(call->session, 0, call->id, NGHTTP2_ENHANCE_YOUR_CALM);
    exchange_finish(exchange);
    connection_wake(exchange->connection);
}

static void expect_progress(struct grpc_call *call, uint64_t within_ms)
{
    timer_set(&call->stall, call->exchange->server, within_ms, on_stall, call);
}

struct grpc_call *grpc_call_new(struct connection *connection, nghttp2_session *session, int32_t id)
{
    struct grpc_call *call = mem_new(1, sizeof(*call));

    call->exchange = exchange_new(connection);
    call->exchange->grpc = call;
    call->session = session;
    call->id = id;
    expect_progress(call, CONNECTION_REQUEST_MS);
    return call;
}

void grpc_call_free(struct grpc_call *call)
{
    exchange_free(call->exchange);
    timer_cancel(&call->deadline);
    timer_cancel(&call->stall);
    list_remove(&call->link);
    for (size_t i = 0; i < GRPC_HEADERS; i++)
        free(call->headers[i]);
    free(call->message);
    free(call);
}

/* ---- the answer ---- */

static nghttp2_nv header_of(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name),
                        strlen(value), NGHTTP2_NV_FLAG_NONE};
}

/* As the trailers, or as the whole answer. */
static void send_status(struct grpc_call *call, bool is_alone)
{
    char code[12];

    (void)snprintf(code, sizeof(code), "%u", call->code);
    const nghttp2_nv headers[] = {
        header_of(":status", "200"), header_of("content-type", CONTENT_TYPE),
        header_of("grpc-status", code),
        header_of("grpc-message", call->message != NULL ? call->message : "")};
    if (is_alone)
        (void)nghttp2_submit_response(call->session, call->id, headers, N_ELEMENTS(headers), NULL);
    else
        (void)nghttp2_submit_trailer(call->session, call->id, headers + 2, call->code != 0 ? 2 : 1);
}

/* NOLINTNEXTLINE(readability-function-size): nghttp2 chooses the parameters */
static ssize_t on_writable(nghttp2_session *session, int32_t id, uint8_t *out, size_t capacity,
                           uint32_t *flags, nghttp2_data_source *source, void *state)
{
    struct grpc_call *call = source->ptr;
    struct exchange *exchange = call->exchange;
    size_t size = 0;

    (void)session, (void)id, (void)state;
    while (size < capacity && exchange->backlog.first != NULL)
        size += backlog_take(exchange, out + size, capacity - size);
    backlog_refill(exchange);
    if (exchange->backlog.first != NULL) {
        expect_progress(call, CONNECTION_STALL_MS);
        return (ssize_t)size;
    }
    timer_cancel(&call->stall);
    if (!exchange->is_over)
        return size > 0 ? (ssize_t)size : NGHTTP2_ERR_DEFERRED;
    *flags = NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    send_status(call, false);
    return (ssize_t)size;
}

void grpc_call_send_head(struct grpc_call *call)
{
    const nghttp2_nv headers[] = {header_of(":status", "200"),
                                  header_of("content-type", CONTENT_TYPE)};
    const nghttp2_data_provider provider = {.source.ptr = call, .read_callback = on_writable};

    answer_count(call->exchange, MHD_HTTP_OK);
    (void)nghttp2_submit_response(call->session, call->id, headers, N_ELEMENTS(headers), &provider);
    connection_wake(call->exchange->connection);
}

/* Before something is added to what the client has to read. */
static void resume(struct grpc_call *call)
{
    if (call->exchange->backlog.first != NULL)
        return;
    expect_progress(call, CONNECTION_STALL_MS);
    (void)nghttp2_session_resume_data(call->session, call->id);
    connection_wake(call->exchange->connection);
}

uint8_t *exchange_add_message(struct exchange *exchange, size_t size)
{
    const uint32_t length = htobe32((uint32_t)size);

    if (exchange->is_over)
        return NULL;
    if (exchange->status == 0)
        grpc_call_send_head(exchange->grpc);
    resume(exchange->grpc);
    uint8_t *out = backlog_extend(exchange, PREFIX_BYTES + size);
    stream_note_backlog(exchange);
    out[0] = 0;
    memcpy(out + 1, &length, sizeof(length));
    return out + PREFIX_BYTES;
}

void exchange_end_call(struct exchange *exchange, unsigned code, const char *message)
{
    struct grpc_call *call = exchange->grpc;
    struct buf text;

    if (exchange->is_over)
        return;
    buf_init(&text, STATUS_TEXT_BYTES_MAX);
    for (const char *at = message; *at != 0; at++)
        (void)(*at >= ' ' && *at <= '~' && *at != '%' ? buf_char(&text, *at)
                                                      : buf_printf(&text, "%%%02X", (uint8_t)*at));
    call->code = code;
    call->message = (char *)text.data;
    if (exchange->status == 0) {
        answer_count(exchange, code == CODE_UNAVAILABLE || code == CODE_DEADLINE
                                   ? MHD_HTTP_SERVICE_UNAVAILABLE
                                   : MHD_HTTP_BAD_REQUEST);
        send_status(call, true);
    }
    resume(call);
    exchange_finish(exchange);
}

/* ---- the request's head ---- */

bool grpc_call_on_header(struct grpc_call *call, struct span name, struct span value)
{
    /* No valid value is so long, so a cut one is refused as well. */
    int size = (int)(value.size < KEPT_VALUE_BYTES_MAX ? value.size : KEPT_VALUE_BYTES_MAX);

    for (size_t i = 0; i < GRPC_HEADERS; i++)
        if (call->headers[i] == NULL && span_eq(name, log_text(header_names[i])))
            call->headers[i] = memcpy(mem_new(1, (size_t)size + 1), value.data, (size_t)size);
    call->n_header_bytes += name.size + value.size;
    return call->n_header_bytes <= GRPC_HEADER_BYTES_MAX;
}

const char *grpc_call_header(const struct grpc_call *call, const char *name)
{
    if (strncmp(name, METADATA, strlen(METADATA)) == 0)
        name += strlen(METADATA);
    for (size_t i = 0; i < GRPC_HEADERS; i++)
        if (strcasecmp(name, header_names[i]) == 0)
            return call->headers[i];
    return NULL;
}

static void on_deadline(void *exchange)
{
    exchange_end_call(exchange, CODE_DEADLINE, "context deadline exceeded");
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

    for (size_t i = 0; i < N_ELEMENTS(units) && n_digits > 0 && n_digits <= 8; i++)
        if (text[n_digits] ==
            units[i].unit) /* rounded up, so that the client's own deadline comes first */
            timer_set(&call->deadline, call->exchange->server,
                      strtoull(text, NULL, 10) * units[i].times / units[i].per + 2, on_deadline,
                      call->exchange);
}

static bool find_route(struct exchange *exchange, const char *path)
{
    for (const struct api *const *api = exchange->server->apis; *api != NULL; api++) {
        for (const struct route *route = (*api)->grpc_routes; route != NULL && route->path != NULL;
             route++) {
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

static void refuse_content(struct grpc_call *call)
{
    const nghttp2_nv status = header_of(":status", "415");

    answer_count(call->exchange, MHD_HTTP_UNSUPPORTED_MEDIA_TYPE);
    (void)nghttp2_submit_response(call->session, call->id, &status, 1, NULL);
    exchange_finish(call->exchange);
}

void grpc_call_on_head(struct grpc_call *call)
{
    struct exchange *exchange = call->exchange;
    const char *type = call->headers[GRPC_CONTENT_TYPE], *path = call->headers[GRPC_PATH];

    if (type == NULL || path == NULL || strncmp(type, CONTENT_TYPE, strlen(CONTENT_TYPE)) != 0) {
        refuse_content(call);
        return;
    }
    if (!find_route(exchange, path)) {
        char *text = mem_printf("apm2: unimplemented: the method %.200s", path);
        exchange_end_call(exchange, CODE_UNIMPLEMENTED, text);
        free(text);
        return;
    }
    admission_name_site(
        exchange,
        log_text(call->headers[GRPC_AUTHORITY] != NULL ? call->headers[GRPC_AUTHORITY] : ""));
    if (exchange->server->is_draining)
        exchange_interrupt(exchange);
    if (exchange->is_over || !admission_check_caller(exchange))
        return;
    if (call->headers[GRPC_TIMEOUT] != NULL)
        set_deadline(call, call->headers[GRPC_TIMEOUT]);
    if (!is_streamed(exchange))
        return;
    timer_cancel(&call->stall);
    request_handle(exchange);
}

/* ---- the request's messages ---- */

/* False: the next message is not whole yet, or has been refused. */
static bool peek_message(struct exchange *exchange, struct span *ret_message)
{
    size_t n_left = exchange->body.size - exchange->grpc->n_read;
    uint32_t length;

    if (exchange->is_over || n_left < PREFIX_BYTES)
        return false;
    const uint8_t *at = exchange->body.data + exchange->grpc->n_read;
    memcpy(&length, at + 1, sizeof(length));
    length = be32toh(length);
    if (at[0] != 0)
        exchange_end_call(exchange, CODE_UNIMPLEMENTED, "apm2: unimplemented: compressed messages");
    else if (length >
             (exchange->caller != NULL ? GRPC_MESSAGE_BYTES_MAX : REQUEST_STRANGER_BYTES_MAX))
        exchange_end_call(
            exchange, CODE_EXHAUSTED,
            "grpc: received message larger than max (2 MiB, or 4 KiB without credentials)");
    *ret_message = span_of(at + PREFIX_BYTES, length);
    return !exchange->is_over && length <= n_left - PREFIX_BYTES;
}

bool exchange_next_message(struct exchange *exchange, struct span *ret_message)
{
    if (!peek_message(exchange, ret_message)) {
        if (exchange->grpc->has_ended && !exchange_has_read_all(exchange))
            exchange_end_call(exchange, CODE_INTERNAL, "apm2: the stream ends inside a message");
        return false;
    }
    exchange->grpc->n_read += PREFIX_BYTES + ret_message->size;
    return admission_check_rate(exchange, exchange->caller, 1 + ret_message->size / KIB);
}

bool exchange_has_read_all(const struct exchange *exchange)
{
    return exchange->grpc->has_ended && exchange->grpc->n_read == exchange->body.size;
}

static void drop_read(struct grpc_call *call)
{
    struct buf *body = &call->exchange->body;

    if (call->n_read == 0 || call->n_read < body->size / 2)
        return;
    exchange_refund(call->exchange, call->n_read);
    const struct buf old = *body;
    buf_init(body, old.max);
    (void)buf_append(body, old.data + call->n_read, old.size - call->n_read);
    free(old.data);
    call->n_read = 0;
}

void grpc_call_on_data(struct grpc_call *call, struct span part)
{
    struct exchange *exchange = call->exchange;
    struct span message;

    if (exchange->is_over || exchange->route == NULL)
        return;
    drop_read(call);
    if (!exchange_fits(exchange, part.size) || !buf_append_span(&exchange->body, part)) {
        request_refuse_memory(exchange);
        return;
    }
    exchange_charge(exchange, part.size);
    if (!is_streamed(exchange) && exchange->caller != NULL && part.size >= KIB)
        expect_progress(call, CONNECTION_REQUEST_MS);
    if (!peek_message(exchange, &message))
        return;
    if (exchange->has_input != NULL)
        exchange->has_input(exchange->state);
    else if (PREFIX_BYTES + message.size < exchange->body.size)
        exchange_end_call(exchange, CODE_INTERNAL, "apm2: this method takes one message");
}

void grpc_call_on_end(struct grpc_call *call)
{
    struct exchange *exchange = call->exchange;
    struct span message;

    call->has_ended = true;
    if (exchange->is_over || exchange->route == NULL)
        return;
    if (exchange->has_input != NULL) {
        exchange->has_input(exchange->state);
    } else if (peek_message(exchange, &message)) {
        timer_cancel(&call->stall);
        buf_consume(&exchange->body, PREFIX_BYTES);
        request_handle(exchange);
    } else {
        exchange_end_call(exchange, CODE_INTERNAL, "apm2: the request has no whole message");
    }
}
