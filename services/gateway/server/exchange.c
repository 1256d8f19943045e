/* What an exchange tells of its request, and what it passes on to its transport. */

#include "services/gateway/server/exchange.h"

#include <strings.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "services/gateway/server/exchange_state.h"

bool exchange_is_grpc(const struct exchange *exchange)
{
    return exchange->transport->end_call != nullptr;
}

bool exchange_next_message(struct exchange *exchange, struct span *ret_message)
{
    return exchange->transport->next_message(exchange, ret_message);
}

bool exchange_has_read_all(const struct exchange *exchange)
{
    return exchange->transport->has_read_all(exchange);
}

uint8_t *exchange_add_message(struct exchange *exchange, size_t size)
{
    return exchange->transport->add_message(exchange, size);
}

void exchange_end_call(struct exchange *exchange, unsigned code, const char *message)
{
    exchange->transport->end_call(exchange, code, message);
}

struct caller *exchange_caller(const struct exchange *exchange)
{
    return exchange->caller;
}

bool exchange_showed_certificate(const struct exchange *exchange)
{
    return exchange->showed_certificate;
}

enum exchange_scheme exchange_scheme(const struct exchange *exchange)
{
    const char *header = exchange_header(exchange, "Authorization");

    if (header == nullptr || header[0] == 0)
        return SCHEME_NONE;
    return strncasecmp(header, "Basic ", strlen("Basic ")) == 0 ? SCHEME_BASIC : SCHEME_BEARER;
}

const char *exchange_sign_out_url(const struct exchange *exchange)
{
    const char *url = conf_str(exchange_conf(exchange), SETTING_gateway_sign_out_url);

    if (exchange_scheme(exchange) != SCHEME_BEARER || url[0] == 0)
        return nullptr;
    /* Our own tokens have no dot. */
    return strchr(exchange_header(exchange, "Authorization"), '.') != nullptr ? url : nullptr;
}

const struct route *exchange_route(const struct exchange *exchange)
{
    return exchange->route;
}

const char *exchange_argument(const struct exchange *exchange, unsigned i)
{
    MUST(i < EXCHANGE_ARGUMENTS_MAX && exchange->arguments[i] != nullptr);
    return exchange->arguments[i];
}

json_t *exchange_query(const struct exchange *exchange)
{
    return exchange->query;
}

const char *exchange_header(const struct exchange *exchange, const char *name)
{
    return exchange->transport->header(exchange, name);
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

const char *exchange_subject(const struct exchange *exchange)
{
    return exchange->subject;
}

bool exchange_lacks_quorum(const struct exchange *exchange)
{
    return exchange->server->probe.lacks_quorum;
}

bool exchange_has_loaded(const struct exchange *exchange)
{
    return exchange->server->has_loaded;
}

bool exchange_is_stopping(const struct exchange *exchange)
{
    return exchange->server->is_draining;
}

bool exchange_is_ready(const struct exchange *exchange)
{
    return exchange->server->probe.is_ok;
}

struct apm2_cluster *exchange_cluster(const struct exchange *exchange)
{
    return exchange->server->cluster;
}

/* A stream has no deadline by which to tell a retry from a new call. A wrong conclusion about
 * streams must not hold up the other calls. */
static struct retries *retries_of(const struct exchange *exchange)
{
    return &exchange->connection->retries[(exchange->route->flags & ROUTE_STREAMED) != 0];
}

void exchange_note_attempt(struct exchange *exchange, uint64_t digest)
{
    if (exchange_is_grpc(exchange))
        retries_note_arrival(retries_of(exchange),
                             (struct retried_call){digest, exchange->client_deadline_ms},
                             clock_mono_ms());
}

void exchange_note_sent_away(struct exchange *exchange, uint64_t digest)
{
    exchange->is_sent_away = true;
    if (exchange_is_grpc(exchange))
        retries_note_refusal(retries_of(exchange),
                             (struct retried_call){digest, exchange->client_deadline_ms},
                             clock_mono_ms());
}

bool exchange_client_is_stuck(const struct exchange *exchange)
{
    return retries_is_stuck(retries_of(exchange), clock_mono_ms());
}
