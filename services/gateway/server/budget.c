#include "services/gateway/server/budget.h"

#include "common/platform/os/clock.h"
#include "services/gateway/server/exchange.h"

/* Such a message is no larger than the stream's own state. */
constexpr unsigned TINY_BYTES = 1024;

void budget_attach(struct exchange *exchange, struct caller *caller)
{
    exchange->caller = caller;
    list_append(&caller->exchanges, &exchange->of_caller);
    exchange->transport->on_caller(exchange);
}

void budget_end_request(struct exchange *exchange)
{
    if (exchange->is_request)
        exchange->caller->flow.n_requests--;
    exchange->is_request = false;
}

void budget_detach(struct exchange *exchange)
{
    struct caller *caller = exchange->caller;

    if (caller == nullptr)
        return;
    budget_dequeue(exchange);
    budget_end_request(exchange);
    caller->n_watches -= exchange->n_watches;
    exchange->connection->n_streams -= exchange->is_stream;
    for (size_t i = 0; i < CHARGES; i++)
        caller->flow.n_bytes[exchange->charges[i].account] -= exchange->charges[i].n_bytes;
    list_remove(&exchange->of_caller);
    exchange->caller = nullptr;
}

/* ---- queues ---- */

void budget_enqueue(struct exchange *exchange, enum flow_queue queue)
{
    struct caller *caller = exchange->caller;

    if (exchange->in_queue.list != nullptr)
        return;
    exchange->queued_ms = clock_mono_ms();
    list_append(&caller->queues[queue], &exchange->in_queue);
    caller->n_queued_connections += !exchange_is_grpc(exchange);
    if (caller->n_queued++ == 0)
        list_append(&exchange->server->crowded, &caller->in_crowded);
}

void budget_dequeue(struct exchange *exchange)
{
    struct caller *caller = exchange->caller;

    if (exchange->in_queue.list == nullptr)
        return;
    list_remove(&exchange->in_queue);
    caller->n_queued_connections -= !exchange_is_grpc(exchange);
    if (--caller->n_queued == 0)
        list_remove(&caller->in_crowded);
}

/* ---- memory ---- */

void budget_set(struct exchange *exchange, enum charge_kind kind, uint64_t n_bytes)
{
    struct charge *charge = &exchange->charges[kind];

    if (exchange->caller != nullptr)
        exchange->caller->flow.n_bytes[charge->account] += n_bytes - charge->n_bytes;
    charge->n_bytes = n_bytes;
}

void budget_move(struct exchange *exchange, enum charge_kind kind, enum flow_account account)
{
    const uint64_t n_bytes = exchange->charges[kind].n_bytes;

    budget_set(exchange, kind, 0);
    exchange->charges[kind].account = account;
    budget_set(exchange, kind, n_bytes);
}

bool budget_fits(const struct exchange *exchange, enum flow_account account, uint64_t n_bytes)
{
    return exchange->caller == nullptr ||
           flow_fits(&exchange->caller->flow, &exchange->server->limits.flow, account, n_bytes);
}

void exchange_charge(struct exchange *exchange, uint64_t n_bytes)
{
    budget_set(exchange, CHARGE_STATE, exchange->charges[CHARGE_STATE].n_bytes + n_bytes);
}

void exchange_refund(struct exchange *exchange, uint64_t n_bytes)
{
    budget_set(exchange, CHARGE_STATE, exchange->charges[CHARGE_STATE].n_bytes - n_bytes);
}

/* Half of a stream's account stays free for new streams and waits. */
bool exchange_fits(const struct exchange *exchange, uint64_t n_bytes)
{
    return exchange->caller == nullptr ||
           exchange->caller->flow.n_bytes[exchange->charges[CHARGE_STATE].account] + n_bytes <=
               exchange->server->limits.flow.n_bytes;
}

bool exchange_has_bulk_room(const struct exchange *exchange)
{
    return budget_fits(exchange, ACCOUNT_BULK, 1);
}

bool exchange_can_afford(const struct exchange *exchange, size_t size)
{
    if (size > EXCHANGE_BULK_BYTES)
        return exchange_has_bulk_room(exchange);
    return size <= TINY_BYTES || budget_fits(exchange, ACCOUNT_MESSAGES, 0);
}
