#include "services/gateway/server/listeners.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "common/platform/os/descriptors.h"
#include "common/platform/os/listener.h"
#include "common/platform/os/log.h"
#include "services/gateway/server/connections.h"
#include "services/gateway/server/server_state.h"
#include "services/gateway/server/timers.h"

constexpr int BACKLOG = 4096;
constexpr unsigned ACCEPTS_PER_TURN = 32;
/* A flood must not fill the backlog, where the kernel drops everybody's connections alike. */
constexpr unsigned REFUSALS_PER_TURN = 512;
constexpr unsigned PAUSE_MS = 100;

/* 0: the host is no address. */
static socklen_t address_of(const struct url *url, union socket_address *ret_address)
{
    const char *host = strcmp(url->host, "localhost") == 0 ? "127.0.0.1" : url->host;
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(url->port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(url->port)};

    if (inet_pton(AF_INET, listener_address(host), &v4.sin_addr) == 1) {
        ret_address->v4 = v4;
        return sizeof(v4);
    }
    if (inet_pton(AF_INET6, host, &v6.sin6_addr) != 1)
        return 0;
    ret_address->v6 = v6;
    return sizeof(v6);
}

static enum apm_err check(const struct url *url, struct error_detail *ret_detail)
{
    union socket_address address;
    char text[URL_BYTES];

    url_print(url, text);
    if (address_of(url, &address) == 0)
        return explain(ret_detail, APM_ERR_CONFIG,
                       "gateway_listen: %s: give an IP address, or [::] for all", text);
    if (!url->is_tls && !url_is_loopback(url))
        return explain(ret_detail, APM_ERR_CONFIG,
                       "gateway_listen: %s is not on loopback, so it needs TLS: write https://, "
                       "and set gateway_tls_certificate and gateway_tls_key",
                       text);
    if (url->caller[0] != 0 && !url_is_loopback(url))
        return explain(ret_detail, APM_ERR_CONFIG,
                       "gateway_listen: %s would let the whole network act as %s; only a listener "
                       "on loopback can be bound to a caller",
                       text, url->caller);
    return APM_OK;
}

enum apm_err listeners_read(const char *setting, struct listeners *ret_listeners,
                            struct error_detail *ret_detail)
{
    struct error_detail detail = {""};
    struct urls urls;

    if (urls_read(setting, &urls, &detail) != APM_OK)
        return explain(ret_detail, APM_ERR_CONFIG, "gateway_listen: %s", detail.text);
    if (urls.n == 0 || urls.n > LISTENERS_MAX)
        return explain(ret_detail, APM_ERR_CONFIG, "gateway_listen: give 1 to %u URLs",
                       LISTENERS_MAX);
    for (uint32_t i = 0; i < urls.n; i++)
        if (check(&urls.list[i], ret_detail) != APM_OK)
            return APM_ERR_CONFIG;
    ret_listeners->n = urls.n;
    for (uint32_t i = 0; i < urls.n; i++)
        ret_listeners->list[i] = (struct listener){.url = urls.list[i], .fd = -1};
    return APM_OK;
}

bool listeners_use_tls(const struct listeners *listeners)
{
    for (uint32_t i = 0; i < listeners->n; i++)
        if (listeners->list[i].url.is_tls)
            return true;
    return false;
}

bool listeners_use_only_tls(const struct listeners *listeners)
{
    for (uint32_t i = 0; i < listeners->n; i++)
        if (!listeners->list[i].url.is_tls)
            return false;
    return true;
}

static void end_pause(void *state)
{
    const struct listener *listener = state;

    loop_set_events(listener->server->env->loop, listener->fd, POLLIN);
}

/* The socket stays readable, so the loop would spin. */
static void pause_for_shortage(struct listener *listener)
{
    LOG_WARN("cannot_accept", F_STR("detail", strerror(errno)),
             F_U64("open_files", descriptors_limit()), F_STR("hint", DESCRIPTORS_ADVICE));
    loop_set_events(listener->server->env->loop, listener->fd, 0);
    timer_set(&listener->pause, listener->server, PAUSE_MS, end_pause, listener);
}

static bool on_connections(void *state, short)
{
    struct listener *listener = state;

    for (uint32_t i = 0, n_added = 0; n_added < ACCEPTS_PER_TURN && i < REFUSALS_PER_TURN; i++) {
        union socket_address peer = {0};
        socklen_t size = sizeof(peer);
        int fd = accept4(listener->fd, &peer.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && descriptors_have_run_out(errno))
            pause_for_shortage(listener);
        if (fd < 0)
            break;
        n_added += connections_add(listener, fd, &peer, size);
    }
    return false;
}

static enum apm_err open_one(struct listener *listener, struct error_detail *ret_detail)
{
    union socket_address address = {0};
    socklen_t size = address_of(&listener->url, &address);
    char text[URL_BYTES];

    url_print(&listener->url, text);
    int why = listener_open(&address.any, size, &listener->fd);
    if (why != 0)
        return explain(ret_detail, why == EADDRINUSE ? APM_ERR_PORT_IN_USE : APM_ERR_CONFIG,
                       "gateway_listen: cannot listen at %s: %s%s", text, strerror(why),
                       why == EADDRINUSE ? "; stop what is there, perhaps etcd, or change the port"
                                         : "");
    (void)listen(listener->fd, BACKLOG); /* all clients of a failed gateway arrive at once */
    loop_add_fd(listener->server->env->loop, listener->fd, POLLIN,
                (struct loop_fn){on_connections, listener});
    LOG_INFO("listening", F_STR("url", text), F_STR("bound_to", listener->url.caller));
    return APM_OK;
}

enum apm_err listeners_open(struct server *server, struct error_detail *ret_detail)
{
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; i < server->listeners.n && err == APM_OK; i++) {
        server->listeners.list[i].server = server;
        err = open_one(&server->listeners.list[i], ret_detail);
    }
    return err;
}

void listeners_close(struct listeners *listeners)
{
    for (uint32_t i = 0; i < listeners->n; i++) {
        struct listener *listener = &listeners->list[i];
        if (listener->fd < 0)
            continue;
        timer_cancel(&listener->pause);
        loop_remove_fd(listener->server->env->loop, listener->fd);
        (void)close(listener->fd);
        listener->fd = -1;
    }
}
