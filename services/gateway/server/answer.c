/* Answers and refusals. */
#include <stdarg.h>
#include <strings.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/server.h"
#include "common/platform/json/json_show.h"

/* Such an answer leaves in one write with its head, and does not count as its caller's memory. */
#define SMALL_BYTES_MAX (8u * 1024u)
#define MESSAGE_BYTES_MAX 4096u

void exchange_add_header(struct exchange *exchange, const char *name, const char *value)
{
    size_t name_size = strlen(name) + 1, value_size = strlen(value) + 1;

    if (exchange->headers.size + name_size + value_size >= exchange->headers.max)
        return;
    (void)buf_append(&exchange->headers, name, name_size);
    (void)buf_append(&exchange->headers, value, value_size);
}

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
        if (defaults[i][1] != NULL && MHD_get_response_header(response, defaults[i][0]) == NULL)
            (void)MHD_add_response_header(response, defaults[i][0], defaults[i][1]);
    if (exchange->server->is_draining)
        (void)MHD_add_response_header(response, "Connection", "close");
}

void answer_count(struct exchange *exchange, unsigned status)
{
    struct metrics *metrics = exchange->server->env->metrics;
    enum metric_label class = status < 400   ? LABEL_success
                              : status < 500 ? LABEL_client_error
                                             : LABEL_server_error;

    exchange->status = status;
    metric_add(metrics, METRIC_gateway_answers_total, class, 1);
    if (exchange->arrived_us != 0)
        metric_observe(metrics, METRIC_gateway_answer_time,
                       (double)(clock_mono_us() - exchange->arrived_us) / 1e6);
}

void answer_give(struct exchange *exchange, unsigned status, const char *content_type,
                 struct MHD_Response *response)
{
    MUST(response != NULL && exchange->status == 0 && exchange->grpc == NULL);
    add_headers(exchange, content_type, response);
    exchange->response = response;
    answer_count(exchange, status);
    if (exchange->connection->is_suspended)
        connection_wake(exchange->connection);
}

static void refuse_size(struct exchange *exchange)
{
    exchange_refuse(exchange, REFUSAL_TOO_LARGE,
                    "the answer would have more than %u MiB: ask for fewer entries at a time",
                    EXCHANGE_ANSWER_BYTES_MAX / MIB);
}

/* Too late for a 429 if the request may have changed something. */
static void refuse_unread(struct exchange *exchange)
{
    exchange_refuse(exchange, exchange->is_read ? REFUSAL_TOO_MANY : REFUSAL_INTERRUPTED,
                    "the answer was dropped, because this caller's unread answers fill "
                    "gateway_caller_memory: read them, or ask for less at once");
}

void exchange_answer_bytes(struct exchange *exchange, unsigned status, const char *content_type,
                           struct span body)
{
    if (exchange->is_over)
        return;
    if (exchange->is_stream) {
        connection_cut(exchange->connection); /* its status has been sent */
    } else if (body.size > EXCHANGE_ANSWER_BYTES_MAX) {
        refuse_size(exchange);
    } else if (body.size <= SMALL_BYTES_MAX) {
        answer_give(exchange, status, content_type,
                    MHD_create_response_from_buffer(body.size, (void *)(uintptr_t)body.data,
                                                    MHD_RESPMEM_MUST_COPY));
    } else if (exchange_fits(exchange, 0)) {
        backlog_append(exchange, body);
        answer_give(exchange, status, content_type, backlog_response(exchange, body.size));
    } else {
        refuse_unread(exchange);
    }
    exchange_finish(exchange);
}

void answer_print(json_t *json, struct buf *text)
{
    MUST(json != NULL);
    char *shown = json_show(json, JSON_COMPACT);
    (void)buf_text(text, shown != NULL ? shown : "");
    free(shown);
    (void)buf_char(text, '\n');
    json_decref(json);
}

void exchange_answer(struct exchange *exchange, unsigned status, json_t *body)
{
    struct buf text;

    buf_init(&text, EXCHANGE_ANSWER_BYTES_MAX);
    answer_print(body, &text);
    if (text.overflow)
        refuse_size(exchange);
    else
        exchange_answer_bytes(exchange, status, "application/json", buf_span(&text));
    buf_release(&text);
}

/* A message may quote a request. */
static void make_utf8(struct buf *text)
{
    for (size_t at = 0; at < text->size;) {
        size_t size = utf8_sequence_size(span_of(text->data + at, text->size - at));
        if (size == 0)
            text->data[at] = '?';
        at += size > 0 ? size : 1;
    }
}

void exchange_refuse(struct exchange *exchange, enum refusal_kind kind, const char *format, ...)
{
#define REFUSAL_ROW(NAME, label, status, err) {LABEL_##label, status, APM_ERR_##err},
    static const struct {
        enum metric_label label;
        unsigned status;
        enum apm_err err;
    } rows[] = {REFUSALS(REFUSAL_ROW)};
#undef REFUSAL_ROW
    struct buf message;
    va_list arguments;

    if (exchange->is_over)
        return;
    buf_init(&message, MESSAGE_BYTES_MAX);
    va_start(arguments, format);
    (void)buf_vprintf(&message, format, arguments);
    va_end(arguments);
    make_utf8(&message);
    const struct refusal refusal = {kind, rows[kind].status, apm_err_name(rows[kind].err),
                                    buf_str(&message)};
    metric_add(exchange->server->env->metrics, METRIC_gateway_refused_total, rows[kind].label, 1);
    if (refusal.status == MHD_HTTP_UNAUTHORIZED)
        exchange_add_header(exchange, "WWW-Authenticate", "Basic realm=\"apm2\"");
    if (kind == REFUSAL_TOO_MANY || kind == REFUSAL_UNAVAILABLE)
        exchange_add_header(exchange, "Retry-After", "1");
    if (exchange->api != NULL && exchange->api->refuse != NULL)
        exchange->api->refuse(exchange, &refusal);
    else
        exchange_answer(exchange, refusal.status,
                        json_pack("{s:s, s:s}", "code", refusal.error, "message", refusal.message));
    buf_release(&message);
}
