#include "services/gateway/server/http1_answer.h"

#include <microhttpd.h>

#include "common/platform/json/json_input.h"
#include "common/pure/base/must.h"
#include "services/gateway/server/answer.h"
#include "services/gateway/server/backlog.h"
#include "services/gateway/server/connection.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/stream.h"

/* libmicrohttpd allocates a block for each response, but does not use it for chunks. */
constexpr unsigned STREAM_BLOCK_BYTES = 1024;
constexpr unsigned ANSWER_BLOCK_BYTES = 32u * 1024u;

static void add_headers(const struct exchange *exchange, const char *content_type,
                        struct MHD_Response *response)
{
    const char *const defaults[][2] = {
        {"Content-Type", content_type},
        {"Cache-Control", "no-store"},
        {"X-Content-Type-Options", "nosniff"},
        {"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"},
    };
    const char *name = buf_str(&exchange->headers), *end = name + exchange->headers.size;

    while (name < end) {
        const char *value = name + strlen(name) + 1;
        (void)MHD_add_response_header(response, name, value); /* it refuses line breaks */
        name = value + strlen(value) + 1;
    }
    for (size_t i = 0; i < N_ELEMENTS(defaults); i++)
        if (defaults[i][1] != nullptr &&
            MHD_get_response_header(response, defaults[i][0]) == nullptr)
            (void)MHD_add_response_header(response, defaults[i][0], defaults[i][1]);
    if (exchange->server->is_draining)
        (void)MHD_add_response_header(response, "Connection", "close");
}

static void give(struct exchange *exchange, unsigned status, const char *content_type,
                 struct MHD_Response *response)
{
    MUST(response != nullptr && exchange->status == 0);
    add_headers(exchange, content_type, response);
    exchange->connection->response = response;
    answer_count(exchange, status);
    if (exchange->connection->is_suspended)
        connection_wake(exchange->connection);
}

/* One call makes one chunk, so it never takes from two pieces. */
static ssize_t on_writable(void *state, uint64_t, char *out, size_t capacity)
{
    struct exchange *exchange = state;

    stream_refill(exchange);
    if (exchange->connection->rank == RANK_CUT)
        return MHD_CONTENT_READER_END_WITH_ERROR;
    if (exchange->backlog.first == nullptr && exchange->is_over)
        return MHD_CONTENT_READER_END_OF_STREAM;
    if (exchange->backlog.first == nullptr) {
        connection_suspend(exchange->connection);
        exchanges_release(exchange->server);
        return 0;
    }
    connection_enter(exchange->connection, PHASE_WRITING);
    return (ssize_t)backlog_take(exchange, out, capacity);
}

static struct MHD_Response *backlog_response(struct exchange *exchange, uint64_t size)
{
    return MHD_create_response_from_callback(
        size, size == MHD_SIZE_UNKNOWN ? STREAM_BLOCK_BYTES : ANSWER_BLOCK_BYTES, on_writable,
        exchange, nullptr);
}

static void answer(struct exchange *exchange, unsigned status, const char *content_type,
                   struct span body)
{
    give(exchange, status, content_type,
         body.data == nullptr && body.size > 0
             ? backlog_response(exchange, body.size)
             : MHD_create_response_from_buffer(body.size, (void *)(uintptr_t)body.data,
                                               MHD_RESPMEM_MUST_COPY));
}

static void begin_stream(struct exchange *exchange, const char *content_type)
{
    give(exchange, MHD_HTTP_OK, content_type, backlog_response(exchange, MHD_SIZE_UNKNOWN));
}

static const char *header(const struct exchange *exchange, const char *name)
{
    return MHD_lookup_connection_value(exchange->connection->http, MHD_HEADER_KIND, name);
}

static void decode(struct exchange *exchange)
{
    const struct span text = exchange_body(exchange);
    struct error_detail detail = {""};

    if ((exchange->route->flags & ROUTE_RAW_BODY) != 0)
        return;
    if (strspn((const char *)text.data, " \t\r\n") == text.size) {
        exchange->json = json_object();
        return;
    }
    /* A caller's body may hold a payload, however dense. */
    bool is_caller = exchange->caller != nullptr;
    if (json_check_cost(text, is_caller ? JSON_COST_PAYLOAD : JSON_COST_BASE, &detail) != APM_OK) {
        exchange_refuse(exchange, REFUSAL_TOO_LARGE, "the body: %s", detail.text);
        return;
    }
    exchange_charge(exchange, json_cost(text));
    if (json_input_parse(text, JSON_INPUT_SCALAR | JSON_INPUT_DENSE, &exchange->json, &detail) !=
        APM_OK)
        exchange_refuse(exchange, REFUSAL_MALFORMED, "the body: %s", detail.text);
    else if (!json_is_object(exchange->json))
        exchange_refuse(exchange, REFUSAL_MALFORMED, "the body must be a JSON object");
}

static void on_caller(struct exchange *exchange)
{
    connection_set_rank(exchange->connection, RANK_IN_USE);
}

static void wake(struct exchange *exchange)
{
    connection_wake(exchange->connection);
}

static void cut(struct exchange *exchange)
{
    if (exchange->connection->phase == PHASE_WRITING)
        connection_drop_output(exchange->connection);
    connection_cut(exchange->connection);
}

const struct transport http1_transport = {
    .header = header,
    .on_caller = on_caller,
    .on_turn = wake,
    .decode = decode,
    .begin_stream = begin_stream,
    .wake = wake,
    .cut = cut,
    .answer = answer,
};
