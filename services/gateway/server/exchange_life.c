#include "services/gateway/server/exchange_life.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/gateway/server/backlog.h"
#include "services/gateway/server/budget.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/write_log.h"

constexpr unsigned HEADERS_BYTES_MAX = 8192;

struct exchange *exchange_new(struct connection *connection, const struct transport *transport)
{
    struct exchange *exchange = mem_new(1, sizeof(*exchange));

    exchange->server = connection->server;
    exchange->connection = connection;
    exchange->transport = transport;
    exchange->charges[CHARGE_INPUT].account = ACCOUNT_WAITING;
    exchange->charges[CHARGE_STATE].account = ACCOUNT_WORK;
    buf_init(&exchange->body, EXCHANGE_LARGE_BODY_BYTES_MAX);
    buf_init(&exchange->headers, HEADERS_BYTES_MAX);
    return exchange;
}

void *exchange_keep(struct exchange *exchange, size_t size, void (*release)(void *state))
{
    MUST(exchange->state == nullptr);
    exchange->state = mem_new(1, size + 1);
    exchange->release = release;
    return exchange->state;
}

void exchange_finish(struct exchange *exchange)
{
    if (!exchange->is_over)
        list_append(&exchange->server->over, &exchange->in_over);
    exchange->is_over = true;
    budget_dequeue(exchange);
}

/* The next request need not wait until the client has read this one's answer. */
static void drop_request(struct exchange *exchange)
{
    json_decref(exchange->json);
    exchange->json = nullptr;
    buf_release(&exchange->body);
    budget_set(exchange, CHARGE_INPUT, 0);
    budget_set(exchange, CHARGE_BODY, 0);
    budget_set(exchange, CHARGE_STATE, 0);
    budget_end_request(exchange);
}

void exchanges_release(struct server *server)
{
    while (server->over.first != nullptr) {
        struct exchange *exchange = OWNER_OF(server->over.first, struct exchange, in_over);
        list_remove(&exchange->in_over);
        MUST(server->over.first != &exchange->in_over);
        write_log_finish(exchange);
        if (exchange->release != nullptr)
            exchange->release(exchange->state);
        free(exchange->state);
        exchange->state = nullptr;
        drop_request(exchange);
    }
}

void exchange_free(struct exchange *exchange)
{
    exchange_finish(exchange);
    exchanges_release(exchange->server);
    timer_cancel(&exchange->credential_end);
    exchange->server->tokens.n_waiting -= exchange->awaits_keys;
    free(exchange->subject);
    backlog_drop(exchange);
    budget_detach(exchange);
    for (unsigned i = 0; i < EXCHANGE_ARGUMENTS_MAX; i++)
        free(exchange->arguments[i]);
    json_decref(exchange->query);
    buf_release(&exchange->headers);
    free(exchange);
}
