/* Answers that go on: their limits, and when they have room. */
#include "services/gateway/server/stream.h"

#include "common/pure/base/must.h"
#include "services/gateway/server/answer.h"
#include "services/gateway/server/backlog.h"
#include "services/gateway/server/budget.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/exchange_life.h"

constexpr unsigned BULK_BUDGETS_MAX = 8;
constexpr unsigned ROOM_BYTES = 16u * 1024u;

/* Other requests must not wait for its end. */
static void make_lasting(struct exchange *exchange)
{
    budget_end_request(exchange);
    budget_move(exchange, CHARGE_BODY, ACCOUNT_LASTING);
    budget_move(exchange, CHARGE_STATE, ACCOUNT_LASTING);
}

bool exchange_count_watch(struct exchange *exchange)
{
    struct caller *caller = exchange->caller;

    if (caller == nullptr || caller->n_watches >= exchange->server->limits.n_watches)
        return false;
    if (exchange->is_request && !budget_fits(exchange, ACCOUNT_LASTING, 0))
        return false;
    caller->n_watches++;
    exchange->n_watches++;
    make_lasting(exchange);
    return true;
}

void exchange_uncount_watch(struct exchange *exchange)
{
    exchange->n_watches--;
    exchange->caller->n_watches--;
}

void stream_note_backlog(struct exchange *exchange)
{
    exchange->is_full |=
        exchange->backlog_bytes >= ROOM_BYTES || !budget_fits(exchange, ACCOUNT_MESSAGES, 0);
}

/* For streams that do not ask exchange_has_bulk_room: each could hold a large value. */
static bool is_swamped(const struct exchange *exchange, size_t size)
{
    return size > EXCHANGE_BULK_BYTES && exchange->caller != nullptr &&
           exchange->caller->flow.n_bytes[ACCOUNT_BULK] >
               BULK_BUDGETS_MAX * exchange->server->limits.flow.n_bytes;
}

void stream_refuse_watch(struct exchange *exchange)
{
    exchange_refuse(
        exchange, REFUSAL_TOO_MANY,
        "this caller has %llu watches and waits open: close some, or raise "
        "%s",
        (unsigned long long)(exchange->caller != nullptr ? exchange->caller->n_watches : 0),
        budget_fits(exchange, ACCOUNT_LASTING, 0) ? "gateway_caller_watches"
                                                  : "gateway_caller_memory");
}

bool exchange_begin_stream(struct exchange *exchange, const struct stream_options *options)
{
    if (exchange->is_over)
        return false;
    if (exchange->is_head) {
        exchange_answer_bytes(exchange, 200, options->content_type, span_of("", 0));
        return false;
    }
    if (!options->is_not_watch && !exchange_count_watch(exchange)) {
        stream_refuse_watch(exchange);
        return false;
    }
    make_lasting(exchange);
    exchange->is_stream = true;
    exchange->connection->n_streams += exchange->caller != nullptr;
    exchange->has_room = options->has_room;
    exchange->has_input = options->has_input;
    exchange->transport->begin_stream(exchange, options->content_type);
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
    if (exchange->charges[CHARGE_UNREAD].n_bytes >= EXCHANGE_BACKLOG_BYTES_MAX ||
        is_swamped(exchange, message.size)) {
        metric_add(exchange->server->env->metrics, METRIC_gateway_cut_total, LABEL_slow_reader, 1);
        exchange->transport->cut(exchange);
        return false;
    }
    if (message.size == 0)
        return true;
    backlog_append(exchange, message);
    stream_note_backlog(exchange);
    exchange->transport->wake(exchange);
    return true;
}

bool exchange_send_json(struct exchange *exchange, json_t *message)
{
    struct buf text;

    buf_init(&text, EXCHANGE_ANSWER_BYTES_MAX);
    answer_print(message, &text);
    if (text.overflow && !exchange->is_over)
        exchange->transport->cut(exchange);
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
    exchange->transport->wake(exchange);
}

void stream_refill(struct exchange *exchange)
{
    if (exchange->backlog.first != nullptr || !exchange->is_full)
        return;
    exchange->is_full = false;
    if (exchange->is_over || exchange->has_room == nullptr)
        return;
    exchange->has_room(exchange->state);
    exchanges_release(exchange->server);
}
