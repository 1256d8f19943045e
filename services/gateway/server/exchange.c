/* The life of an exchange, and what it tells of its request. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/server.h"
#include "services/gateway/server/grpc.h"

#define HEADERS_BYTES_MAX 8192u

/* ---- life ---- */

struct exchange *exchange_new(struct connection *connection)
{
    struct exchange *exchange = mem_new(1, sizeof(*exchange));

    exchange->server = connection->server;
    exchange->connection = connection;
    buf_init(&exchange->body, EXCHANGE_LARGE_BODY_BYTES_MAX);
    buf_init(&exchange->headers, HEADERS_BYTES_MAX);
    return exchange;
}

void exchange_attach(struct exchange *exchange, struct caller *caller)
{
    exchange->caller = caller;
    exchange->is_request = true;
    caller->n_requests++;
    list_append(&caller->exchanges, &exchange->of_caller);
    connection_set_rank(exchange->connection, RANK_IN_USE);
}

static void detach(struct exchange *exchange)
{
    struct caller *caller = exchange->caller;

    if (caller == NULL)
        return;
    caller->n_requests -= exchange->is_request;
    caller->n_watches -= exchange->n_watches;
    caller->n_bytes -= exchange->n_bytes;
    caller->n_bulk_bytes -= exchange->n_bulk_bytes;
    list_remove(&exchange->of_caller);
    exchange->caller = NULL;
}

void exchange_charge(struct exchange *exchange, uint64_t n_bytes)
{
    exchange->n_bytes += n_bytes;
    if (exchange->caller != NULL)
        exchange->caller->n_bytes += n_bytes;
}

void exchange_refund(struct exchange *exchange, uint64_t n_bytes)
{
    exchange->n_bytes -= n_bytes;
    if (exchange->caller != NULL)
        exchange->caller->n_bytes -= n_bytes;
}

bool exchange_fits(const struct exchange *exchange, uint64_t n_bytes)
{
    return exchange->caller == NULL ||
           exchange->caller->n_bytes + n_bytes <= exchange->server->limits.n_bytes;
}

bool exchange_has_bulk_room(const struct exchange *exchange)
{
    return exchange->caller == NULL ||
           exchange->caller->n_bulk_bytes < exchange->server->limits.n_bytes;
}

void *exchange_keep(struct exchange *exchange, size_t size, void (*release)(void *state))
{
    MUST(exchange->state == NULL);
    exchange->state = mem_new(1, size + 1);
    exchange->release = release;
    return exchange->state;
}

void exchange_finish(struct exchange *exchange)
{
    if (!exchange->is_over)
        list_append(&exchange->server->over, &exchange->in_over);
    exchange->is_over = true;
    list_remove(&exchange->in_unparsed);
}

void exchanges_release(struct server *server)
{
    while (server->over.first != NULL) {
        struct exchange *exchange = OWNER_OF(server->over.first, struct exchange, in_over);
        list_remove(&exchange->in_over);
        if (exchange->release != NULL)
            exchange->release(exchange->state);
        free(exchange->state);
        exchange->state = NULL;
    }
}

void exchange_free(struct exchange *exchange)
{
    exchange_finish(exchange);
    exchanges_release(exchange->server);
    timer_cancel(&exchange->credential_end);
    backlog_drop(exchange);
    detach(exchange);
    if (exchange->response != NULL)
        MHD_destroy_response(exchange->response);
    for (unsigned i = 0; i < EXCHANGE_ARGUMENTS_MAX; i++)
        free(exchange->arguments[i]);
    json_decref(exchange->query);
    json_decref(exchange->json);
    buf_release(&exchange->body);
    buf_release(&exchange->headers);
    free(exchange);
}

/* A stream gets no final chunk, so that its reader cannot take it for complete. */
void exchange_interrupt(struct exchange *exchange)
{
    const char *cause = exchange->server->is_draining
                            ? "this gateway is stopping"
                            : "the caller was revoked, or its credentials have changed or expired";

    if (exchange->is_stream && exchange->grpc == NULL)
        connection_cut(exchange->connection);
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
    for (struct list_link *link = caller->exchanges.first; link != NULL; link = link->next)
        exchange_interrupt(OWNER_OF(link, struct exchange, of_caller));
    exchanges_release(caller->server);
    while (caller->exchanges.first != NULL)
        detach(OWNER_OF(caller->exchanges.first, struct exchange, of_caller));
}

/* ---- the request ---- */

struct caller *exchange_caller(const struct exchange *exchange)
{
    return exchange->caller;
}

const struct route *exchange_route(const struct exchange *exchange)
{
    return exchange->route;
}

const char *exchange_argument(const struct exchange *exchange, unsigned i)
{
    MUST(i < EXCHANGE_ARGUMENTS_MAX && exchange->arguments[i] != NULL);
    return exchange->arguments[i];
}

json_t *exchange_query(const struct exchange *exchange)
{
    return exchange->query;
}

const char *exchange_header(const struct exchange *exchange, const char *name)
{
    if (exchange->grpc != NULL)
        return grpc_call_header(exchange->grpc, name);
    return MHD_lookup_connection_value(exchange->connection->http, MHD_HEADER_KIND, name);
}

json_t *exchange_json(const struct exchange *exchange)
{
    return exchange->json;
}

struct span exchange_body(const struct exchange *exchange)
{
    return span_of(buf_str(&exchange->body), exchange->body.size);
}

uint64_t exchange_arrived_ms(const struct exchange *exchange)
{
    return exchange->arrived_us / 1000;
}

uint64_t exchange_timeout_ms(const struct exchange *exchange)
{
    return exchange->server->limits.timeout_ms;
}

bool exchange_is_listener_bound(const struct exchange *exchange)
{
    return exchange->connection->listener->url.caller[0] != 0;
}

const char *exchange_base_url(const struct exchange *exchange)
{
    return exchange->base_url;
}

const char *const *exchange_gateway_urls(const struct exchange *exchange)
{
    return exchange->server->url_list;
}

const struct conf *exchange_conf(const struct exchange *exchange)
{
    return exchange->server->env->conf;
}

uint64_t exchange_rules(const struct exchange *exchange)
{
    return exchange->server->probe.rules != 0 ? exchange->server->probe.rules : UINT64_MAX;
}

bool exchange_is_ready(const struct exchange *exchange)
{
    return exchange->server->probe.is_ok;
}

struct apm2_cluster *exchange_cluster(const struct exchange *exchange)
{
    return exchange->server->cluster;
}
