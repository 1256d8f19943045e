#include <stdio.h>
#include <strings.h>

#include "common/platform/net/name_lookup.h"
#include "services/gateway/server/admission.h"
#include "services/gateway/server/exchange_state.h"

static struct url local_url(const struct connection *connection)
{
    struct url url = connection->listener->url;
    union socket_address local = {0};
    socklen_t size = sizeof(local);

    if (getsockname(connection->fd, &local.any, &size) == 0)
        socket_address_text(&local, url.host);
    return url;
}

/* This guards against DNS rebinding, which needs a name. Address and port may differ from the
 * listener's: behind NAT, a tunnel, a published port or a Kubernetes Service. */
static bool is_own_host(const struct exchange *exchange, const struct url *named)
{
    const struct connection *connection = exchange->connection;
    const struct urls *urls = &exchange->server->urls;

    for (uint32_t i = 0; i < urls->n; i++)
        if (strcmp(urls->list[i].host, named->host) == 0)
            return true;
    return url_is_loopback(named) || host_is_number(named->host) ||
           (connection->tls != nullptr && tls_names_host(connection->tls, named->host));
}

static bool is_own_origin(const struct exchange *exchange, const struct url *named,
                          const char *text)
{
    const struct urls *urls = &exchange->server->urls;
    struct url origin;

    if (!url_read(span_of_text(text), &origin))
        return false;
    for (uint32_t i = 0; i < urls->n; i++)
        if (url_is_same_origin(&origin, &urls->list[i]))
            return true;
    /* A proxy may listen on any port. The browser knows whether the page came from there, and the
     * name rules out DNS rebinding. */
    const char *site = exchange_header(exchange, "Sec-Fetch-Site");
    return url_is_same_origin(&origin, named) ||
           (site != nullptr && strcasecmp(site, "same-origin") == 0 &&
            is_own_host(exchange, &origin));
}

/* Following a link is harmless, as from the status page to the console. */
static bool is_fetched_by_other_site(const struct exchange *exchange)
{
    const char *site = exchange_header(exchange, "Sec-Fetch-Site");
    const char *mode = exchange_header(exchange, "Sec-Fetch-Mode");

    if (site == nullptr || strcasecmp(site, "same-origin") == 0 || strcasecmp(site, "none") == 0)
        return false;
    return !exchange->is_read || mode == nullptr || strcasecmp(mode, "navigate") != 0;
}

bool admission_check_site(struct exchange *exchange, struct span host)
{
    const char *origin = exchange_header(exchange, "Origin");
    struct url named;

    if (host.data == nullptr) {
        named = local_url(exchange->connection);
    } else if (!url_read_host(host, exchange->connection->tls != nullptr, &named)) {
        exchange_refuse(exchange, REFUSAL_MALFORMED, "the Host header is not HOST or HOST:PORT");
        return false;
    }
    if (!is_own_host(exchange, &named)) {
        exchange_refuse(exchange, REFUSAL_FOREIGN_SITE,
                        "this gateway does not know the Host %s: use its address, or add the name "
                        "to gateway_urls",
                        named.host);
        return false;
    }
    url_print(&named, exchange->base_url);
    if (is_fetched_by_other_site(exchange))
        exchange_refuse(exchange, REFUSAL_FOREIGN_SITE,
                        "web pages of another Origin may not use this gateway");
    else if (origin != nullptr && !is_own_origin(exchange, &named, origin))
        exchange_refuse(exchange, REFUSAL_FOREIGN_SITE,
                        "web pages of another Origin may not use this gateway; if %s is a proxy in "
                        "front of it, add that URL to gateway_urls",
                        origin);
    return !exchange->is_over;
}

void admission_name_site(struct exchange *exchange, struct span host)
{
    struct url named;

    if (!url_read_host(host, exchange->connection->tls != nullptr, &named) ||
        !is_own_host(exchange, &named))
        named = local_url(exchange->connection);
    url_print(&named, exchange->base_url);
}
