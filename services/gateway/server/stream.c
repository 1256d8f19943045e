/* Answers that go on: their limits, and when they have room. */
#include "common/pure/base/must.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/server.h"
#include "services/gateway/server/grpc.h"

#define BULK_BUDGETS_MAX 8u
#define ROOM_BYTES (16u * 1024u)

bool exchange_count_watch(struct exchange *exchange)
{
    struct caller *caller = exchange->caller;

    if (caller == NULL || caller->n_watches >= exchange->server->limits.n_watches)
        return false;
    caller->n_watches++;
    exchange->n_watches++;
    caller->n_requests -= exchange->is_request;
    exchange->is_request = false;
    return true;
}

void exchange_uncount_watch(struct exchange *exchange)
{
    exchange->n_watches--;
    exchange->caller->n_watches--;
}

void stream_note_backlog(struct exchange *exchange)
{
    exchange->is_full |= exchange->backlog_bytes >= ROOM_BYTES || !exchange_fits(exchange, 0);
}

/* For streams that do not ask exchange_has_bulk_room: each could hold a large value. */
static bool is_swamped(const struct exchange *exchange, size_t size)
{
    return size > EXCHANGE_BULK_BYTES && exchange->caller != NULL &&
           exchange->caller->n_bulk_bytes > BULK_BUDGETS_MAX * exchange->server->limits.n_bytes;
}

void stream_refuse_watch(struct exchange *exchange)
{
    exchange_refuse(exchange, REFUSAL_TOO_MANY,
                    "this caller has %llu watches and waits open: close some, or raise "
                    "gateway_caller_watches",
                    (unsigned long long)exchange->server->limits.n_watches);
}

bool exchange_begin_stream(struct exchange *exchange, const struct stream_options *options)
{
    if (exchange->is_over)
        return false;
    if (exchange->is_head) {
        exchange_answer_bytes(exchange, MHD_HTTP_OK, options->content_type, span_of("", 0));
        return false;
    }
    if (!options->is_not_watch && !exchange_count_watch(exchange)) {
        stream_refuse_watch(exchange);
        return false;
    }
    exchange->is_stream = true;
    exchange->has_room = options->has_room;
    exchange->has_input = options->has_input;
    if (exchange->grpc != NULL)
        grpc_call_send_head(exchange->grpc);
    else
        answer_give(exchange, MHD_HTTP_OK, options->content_type,
                    backlog_response(exchange, MHD_SIZE_UNKNOWN));
    return true;
}

bool exchange_has_room(const struct exchange *exchange)
{
    return !exchange->is_over && !exchange->is_full;
}

bool exchange_send(struct exchange *exchange, struct span message)
{
    if (exchange->is_over)
        return false;
    MUST(exchange->is_stream);
    if (exchange->backlog_bytes >= EXCHANGE_BACKLOG_BYTES_MAX ||
        is_swamped(exchange, message.size)) {
        metric_add(exchange->server->env->metrics, METRIC_gateway_cut_total, LABEL_slow_reader, 1);
        connection_cut(exchange->connection);
        return false;
    }
    if (message.size == 0)
        return true;
    backlog_append(exchange, message);
    stream_note_backlog(exchange);
    connection_wake(exchange->connection);
    return true;
}

bool exchange_send_json(struct exchange *exchange, json_t *message)
{
    struct buf text;

    buf_init(&text, EXCHANGE_ANSWER_BYTES_MAX);
    answer_print(message, &text);
    if (text.overflow && !exchange->is_over)
        connection_cut(exchange->connection);
    bool is_sent = exchange_send(exchange, buf_span(&text));
    buf_release(&text);
    return is_sent;
}

void exchange_end_stream(struct exchange *exchange)
{
    if (exchange->is_over)
        return;
    MUST(exchange->is_stream);
    exchange_finish(exchange);
    connection_wake(exchange->connection);
}
