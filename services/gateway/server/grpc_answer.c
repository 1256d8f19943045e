#include "services/gateway/server/grpc_answer.h"

#include <endian.h>
#include <microhttpd.h>
#include <stdio.h>
#include <string.h>

#include "services/gateway/server/answer.h"
#include "services/gateway/server/backlog.h"
#include "services/gateway/server/connection.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/stream.h"
#include "services/gateway/server/timers.h"

constexpr unsigned STATUS_TEXT_BYTES_MAX = 2048;
#define ENCODINGS "identity,gzip,deflate"

/* Clients take a closed connection and REFUSED_STREAM for "unavailable", and resume their watches.
 * They would also repeat a call that may have taken effect, so that gets another code. */
void grpc_answer_cut(struct exchange *exchange)
{
    struct grpc_call *call = exchange->call;

    call->code = GRPC_CODE_UNAVAILABLE;
    if (exchange->server->is_draining)
        connection_cut(exchange->connection);
    else
        (void)nghttp2_submit_rst_stream(call->session, 0, call->id,
                                        exchange->is_stream ? NGHTTP2_REFUSED_STREAM
                                                            : NGHTTP2_ENHANCE_YOUR_CALM);
    exchange_finish(exchange);
    connection_wake(exchange->connection);
}

static void on_stall(void *state)
{
    struct grpc_call *call = state;
    struct exchange *exchange = call->exchange;

    metric_add(exchange->server->env->metrics, METRIC_gateway_cut_total,
               exchange->status != 0 ? LABEL_slow_reader : LABEL_slow_request, 1);
    grpc_answer_cut(exchange);
}

void grpc_expect_progress(struct grpc_call *call, uint64_t within_ms)
{
    timer_set(&call->stall, call->exchange->server, within_ms, on_stall, call);
}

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
        header_of(":status", "200"), header_of("content-type", GRPC_MEDIA_TYPE),
        header_of("grpc-accept-encoding", ENCODINGS), header_of("grpc-status", code),
        header_of("grpc-message", call->message != nullptr ? call->message : "")};
    if (is_alone)
        (void)nghttp2_submit_response(call->session, call->id, headers, N_ELEMENTS(headers),
                                      nullptr);
    else
        (void)nghttp2_submit_trailer(call->session, call->id, headers + 3, call->code != 0 ? 2 : 1);
}

/* NOLINTNEXTLINE(readability-function-size): nghttp2 chooses the parameters */
static ssize_t on_writable(nghttp2_session *session, int32_t id, uint8_t *out, size_t capacity,
                           uint32_t *flags, nghttp2_data_source *source, void *state)
{
    struct grpc_call *call = source->ptr;
    struct exchange *exchange = call->exchange;
    size_t size = 0;

    (void)session, (void)id, (void)state;
    while (size < capacity && exchange->backlog.first != nullptr)
        size += backlog_take(exchange, out + size, capacity - size);
    stream_refill(exchange);
    if (exchange->backlog.first != nullptr)
        return (ssize_t)size;
    timer_cancel(&call->stall);
    if (!exchange->is_over)
        return size > 0 ? (ssize_t)size : NGHTTP2_ERR_DEFERRED;
    *flags = NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    send_status(call, false);
    return (ssize_t)size;
}

void grpc_answer_begin(struct exchange *exchange, const char *)
{
    struct grpc_call *call = exchange->call;
    const nghttp2_nv headers[] = {header_of(":status", "200"),
                                  header_of("content-type", GRPC_MEDIA_TYPE),
                                  header_of("grpc-accept-encoding", ENCODINGS)};
    const nghttp2_data_provider provider = {.source.ptr = call, .read_callback = on_writable};

    answer_count(exchange, MHD_HTTP_OK);
    (void)nghttp2_submit_response(call->session, call->id, headers, N_ELEMENTS(headers), &provider);
    connection_wake(call->exchange->connection);
}

/* Before something is added to what the client has to read. */
static void resume(struct grpc_call *call)
{
    if (call->exchange->backlog.first != nullptr)
        return;
    (void)nghttp2_session_resume_data(call->session, call->id);
    connection_wake(call->exchange->connection);
}

uint8_t *grpc_answer_add(struct exchange *exchange, size_t size)
{
    const uint32_t length = htobe32((uint32_t)size);

    if (exchange->is_over)
        return nullptr;
    if (exchange->status == 0)
        grpc_answer_begin(exchange, nullptr);
    resume(exchange->call);
    uint8_t *out = backlog_extend(exchange, GRPC_PREFIX_BYTES + size);
    stream_note_backlog(exchange);
    out[0] = 0;
    memcpy(out + 1, &length, sizeof(length));
    return out + GRPC_PREFIX_BYTES;
}

void grpc_answer_end(struct exchange *exchange, unsigned code, const char *message)
{
    struct grpc_call *call = exchange->call;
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
        answer_count(exchange, code == GRPC_CODE_UNAVAILABLE || code == GRPC_CODE_DEADLINE
                                   ? MHD_HTTP_SERVICE_UNAVAILABLE
                                   : MHD_HTTP_BAD_REQUEST);
        send_status(call, true);
    }
    if (exchange->backlog.first == nullptr)
        grpc_expect_progress(call, CONNECTION_STALL_MS);
    resume(call);
    exchange_finish(exchange);
}

void grpc_answer_refuse(struct grpc_call *call, unsigned status)
{
    char text[12];

    (void)snprintf(text, sizeof(text), "%u", status);
    const nghttp2_nv headers[] = {header_of(":status", text), header_of("allow", "POST")};
    answer_count(call->exchange, status);
    (void)nghttp2_submit_response(call->session, call->id, headers, N_ELEMENTS(headers), nullptr);
    exchange_finish(call->exchange);
}
