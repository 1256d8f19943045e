/* Answers and refusals. */
#include "services/gateway/server/answer.h"

#include <stdarg.h>
#include <stdlib.h>
#include <strings.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "services/gateway/server/backlog.h"
#include "services/gateway/server/budget.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/exchange_life.h"

/* Such an answer leaves in one write with its head, and does not count as its caller's memory. */
constexpr unsigned SMALL_BYTES_MAX = 8u * 1024u;
constexpr unsigned BULK_BUDGETS_MAX = 4;
constexpr unsigned MESSAGE_BYTES_MAX = 4096;

void exchange_add_header(struct exchange *exchange, const char *name, const char *value)
{
    size_t name_size = strlen(name) + 1, value_size = strlen(value) + 1;

    if (exchange->headers.size + name_size + value_size >= exchange->headers.max)
        return;
    (void)buf_append(&exchange->headers, name, name_size);
    (void)buf_append(&exchange->headers, value, value_size);
}

void answer_count(struct exchange *exchange, unsigned status)
{
    struct metrics *metrics = exchange->server->env->metrics;
    enum metric_label class = status < 400   ? LABEL_success
                              : status < 500 ? LABEL_client_error
                                             : LABEL_server_error;

    exchange->status = status;
    if (exchange->is_sent_away)
        return;
    metric_add(metrics, METRIC_gateway_answers_total, class, 1);
    if (exchange->arrived_us != 0)
        metric_observe(metrics, METRIC_gateway_answer_time,
                       (double)(clock_mono_us() - exchange->arrived_us) / 1e6);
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

/* For handlers that do not wait for exchange_has_bulk_room. */
static bool is_swamped(const struct exchange *exchange, size_t size)
{
    return size > EXCHANGE_BULK_BYTES && exchange->caller != nullptr &&
           exchange->caller->flow.n_bytes[ACCOUNT_BULK] >
               BULK_BUDGETS_MAX * exchange->server->limits.flow.n_bytes;
}

void exchange_answer_bytes(struct exchange *exchange, unsigned status, const char *content_type,
                           struct span body)
{
    if (exchange->is_over)
        return;
    if (exchange->is_stream) {
        exchange->transport->cut(exchange); /* its status has been sent */
    } else if (body.size > EXCHANGE_ANSWER_BYTES_MAX) {
        refuse_size(exchange);
    } else if (body.size <= SMALL_BYTES_MAX) {
        exchange->transport->answer(exchange, status, content_type, body);
    } else if (!is_swamped(exchange, body.size)) {
        backlog_append(exchange, body);
        exchange->transport->answer(exchange, status, content_type,
                                    (struct span){nullptr, body.size});
    } else {
        refuse_unread(exchange);
    }
    exchange_finish(exchange);
}

void exchange_answer_large(struct exchange *exchange, const char *content_type, struct buf *body)
{
    const size_t size = body->size;

    if (exchange->is_over || exchange->is_stream || size <= EXCHANGE_BULK_BYTES) {
        exchange_answer_bytes(exchange, 200, content_type, buf_span(body));
        return;
    }
    if (is_swamped(exchange, size)) {
        refuse_unread(exchange);
    } else {
        backlog_adopt(exchange, body);
        exchange->transport->answer(exchange, 200, content_type, (struct span){nullptr, size});
    }
    exchange_finish(exchange);
}

void answer_print(json_t *json, struct buf *text)
{
    MUST(json != nullptr);
    char *shown = json_show(json, JSON_COMPACT);
    (void)buf_text(text, shown != nullptr ? shown : "");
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

/* A browser answers a challenge for Basic with a password prompt, which hides the cause. That helps
 * nobody whose token comes from a proxy. Whoever has a refused certificate can ask for the prompt.
 */
static const char *challenge_of(const struct exchange *exchange)
{
    const enum exchange_scheme scheme = exchange_scheme(exchange);

    if (scheme == SCHEME_BEARER)
        return "Bearer realm=\"apm2\", error=\"invalid_token\"";
    if (scheme == SCHEME_NONE && exchange_showed_certificate(exchange) &&
        exchange_header(exchange, "Sec-Fetch-Mode") != nullptr &&
        (exchange->route->flags & ROUTE_PROMPTS) == 0)
        return "Bearer realm=\"apm2\"";
    return EXCHANGE_BASIC_CHALLENGE;
}

void exchange_refuse(struct exchange *exchange, enum exchange_refusal_kind kind, const char *format,
                     ...)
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
    const struct exchange_refusal refusal = {kind, rows[kind].status, apm_err_name(rows[kind].err),
                                             buf_str(&message)};
    metric_add(exchange->server->env->metrics, METRIC_gateway_refused_total, rows[kind].label, 1);
    if (refusal.status == 401)
        exchange_add_header(exchange, "WWW-Authenticate", challenge_of(exchange));
    if (kind == REFUSAL_TOO_MANY || kind == REFUSAL_UNAVAILABLE)
        exchange_add_header(exchange, "Retry-After", "1");
    if (exchange->api != nullptr && exchange->api->refuse != nullptr)
        exchange->api->refuse(exchange, &refusal);
    else
        exchange_answer(exchange, refusal.status,
                        json_pack("{s:s, s:s}", "code", refusal.error, "message", refusal.message));
    buf_release(&message);
}

/* A stream gets no final chunk, so that its reader cannot take it for complete. */
void exchange_interrupt(struct exchange *exchange)
{
    const char *cause = exchange->server->is_draining
                            ? "this gateway is stopping"
                            : "the caller was revoked, or its credentials have changed or expired";

    if (exchange->is_stream && !exchange_is_grpc(exchange))
        exchange->transport->cut(exchange);
    else if (exchange->arrived_us != 0)
        exchange_refuse(exchange, REFUSAL_INTERRUPTED, "%s; the request may still take effect",
                        cause);
    else
        exchange_refuse(exchange,
                        exchange->server->is_draining ? REFUSAL_UNAVAILABLE
                                                      : REFUSAL_WRONG_CREDENTIALS,
                        "%s", cause);
}

void exchanges_end_caller(struct caller *caller)
{
    for (struct list_link *link = caller->exchanges.first; link != nullptr; link = link->next)
        exchange_interrupt(OWNER_OF(link, struct exchange, of_caller));
    exchanges_release(caller->server);
    while (caller->exchanges.first != nullptr)
        budget_detach(OWNER_OF(caller->exchanges.first, struct exchange, of_caller));
}
