#include "services/gateway/server/connections.h"

#include <gnutls/abstract.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/server/caller_lookup.h"
#include "services/gateway/server/connection.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/handshakes.h"
#include "services/gateway/server/http1.h"
#include "services/gateway/server/http2.h"
#include "services/gateway/server/protocol.h"

/* It holds a request's head, and then one chunk of a stream. libmicrohttpd clears all of it after
 * each request, so it is most of what a watch costs. */
constexpr unsigned CONNECTION_BYTES = 28u * 1024u;
/* In its place behind single sign-on. The proxy sends a token of up to 12 KiB, the groups, and its
 * own cookies with three tokens in them. libmicrohttpd also makes a copy of the cookies. */
constexpr unsigned ROOMY_CONNECTION_BYTES = 128u * 1024u;
/* Among more connections than these, a new one gets that room only if it shows that it needs it. */
constexpr unsigned ROOMY_CONNECTIONS_MAX = 1024;
/* The kernel doubles it. Left alone, it grows to megabytes for a client that never reads. */
constexpr int SEND_BUFFER_BYTES = 64 * 1024;
/* Connections without credentials get this many places, or an eighth of all if that is more. */
constexpr unsigned STRANGERS_MAX = 4096;
constexpr int EVENTS_PER_TURN = 64;
/* An answer to a suspended request takes one run to be queued, and more to be written. */
constexpr unsigned RUNS_PER_TURN = 3;
/* After this, and the step that is under way, the requests have their turn. */
constexpr unsigned HANDSHAKES_SLICE_US = 500;
/* For the callers' sessions, the probes and files. */
constexpr unsigned DESCRIPTORS_SPARE = 512;
/* MHD_USE_NO_THREAD_SAFETY of libmicrohttpd 1.0. Without it, MHD_add_connection only queues the
 * connection, whereas begin_http1 needs on_connection to run at once. Version 1.0 has the
 * soname of 0.9, so a program that was built with the older header needs the flag too. */
constexpr unsigned USE_NO_THREAD_SAFETY = 1u << 19;

uint64_t connections_count(const struct connections *connections)
{
    return connections->n[RANK_STRANGER] + connections->n[RANK_IDLE] + connections->n[RANK_IN_USE];
}

/* ---- new connections ---- */

/* Strangers keep a small share, so that a new client has the time to show its credentials. An
 * address whose handshakes fill that share gets no more room. */
static bool make_room(struct connections *connections, const union socket_address *peer)
{
    if (handshakes_count_waiting(&connections->handshakes, peer) >
        connections_count(connections) / 8)
        return false;
    bool takes_stranger =
        connections->n[RANK_IDLE] == 0 || connections->n[RANK_STRANGER] > connections->max / 8;
    struct list_link *oldest = connections->ranks[takes_stranger ? RANK_STRANGER : RANK_IDLE].first;

    if (oldest == nullptr)
        return false;
    connection_cut(OWNER_OF(oldest, struct connection, link));
    return true;
}

/* The watches of a host that has vanished end after about a minute: by keep-alive probes if the
 * connection is idle, and by connection.c if it has unacknowledged data. */
static void set_options(int fd)
{
    static const struct {
        int level, name, value;
    } options[] = {
        {SOL_SOCKET, SO_SNDBUF, SEND_BUFFER_BYTES},
        {SOL_SOCKET, SO_KEEPALIVE, 1},
        {IPPROTO_TCP, TCP_KEEPIDLE, 30},
        {IPPROTO_TCP, TCP_KEEPINTVL, 10},
        {IPPROTO_TCP, TCP_KEEPCNT, 3},

        {IPPROTO_TCP, TCP_NODELAY, 1},
    };

    for (size_t i = 0; i < N_ELEMENTS(options); i++)
        (void)setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof(int));
}

bool connections_add(const struct listener *listener, int fd, const union socket_address *peer,
                     socklen_t peer_size)
{
    struct server *server = listener->server;
    struct connections *connections = &server->connections;

    struct connection fresh = {
        .server = server, .listener = listener, .fd = fd, .peer = *peer, .peer_size = peer_size};

    const uint64_t n_strangers = connections->n[RANK_STRANGER];
    if (connections_count(connections) >= connections->max ||
        (n_strangers >= STRANGERS_MAX && n_strangers > connections->max / 8)) {
        metric_add(server->env->metrics, METRIC_gateway_cut_total, LABEL_crowded, 1);
        if (!make_room(connections, peer)) {
            connection_send_last(&fresh, MHD_HTTP_SERVICE_UNAVAILABLE, APM_ERR_BUSY,
                                 "all connections of this gateway are in use: try another one, or "
                                 "raise gateway_connections");
            (void)close(fd);
            return false;
        }
        exchanges_release(server);
    }
    set_options(fd);
    struct connection *connection = mem_new(1, sizeof(*connection));
    struct epoll_event event = {.events = EPOLLIN | EPOLLRDHUP | EPOLLET, .data.ptr = connection};
    *connection = fresh;
    connection_set_rank(connection, RANK_STRANGER);
    connection_enter(connection, PHASE_NEW);
    if (epoll_ctl(connections->peers_fd, EPOLL_CTL_ADD, fd, &event) != 0)
        connection_free(connection);
    return true;
}

/* The room is fixed before the first request is parsed, and before TLS reveals anything of it. */
static bool gets_more_room(const struct connection *connection, struct span first)
{
    const struct server *server = connection->server;

    return server->tokens.n_issuers > 0 &&
           (connections_count(&server->connections) <= ROOMY_CONNECTIONS_MAX ||
            (!connection->listener->url.is_tls && protocol_may_bring_cookies(first)));
}

static void begin_http1(struct connection *connection, struct span first)
{
    struct connections *connections = &connection->server->connections;
    struct http_daemon *http =
        &connections->daemons[(connection->listener->url.is_tls ? DAEMON_TLS : 0) +
                              (gets_more_room(connection, first) ? DAEMON_ROOMY : 0)];

    connection->daemon = http;
    connections->added = connection;
    bool is_added = MHD_add_connection(http->daemon, connection->fd, &connection->peer.any,
                                       connection->peer_size) == MHD_YES;
    if (connections->added != nullptr) { /* it has failed early, and closed the descriptor */
        connection->fd = -1;
        connection_free(connection);
    } else if (is_added && connection->tls != nullptr && connection->rank != RANK_CUT) {
        handshake_begin(connection);
    }
    connections->added = nullptr;
    http->is_due = true;
}

static void choose_protocol(struct connection *connection, uint32_t events)
{
    UNCLEARED uint8_t bytes[PROTOCOL_BYTES_MAX];
    ssize_t n = recv(connection->fd, bytes, sizeof(bytes), MSG_PEEK | MSG_DONTWAIT);
    const struct span first = span_of(bytes, n > 0 ? (size_t)n : 0);
    enum protocol protocol = protocol_of(first, connection->listener->url.is_tls);

    if (protocol == PROTOCOL_HTTP1)
        begin_http1(connection, first);
    else if (protocol == PROTOCOL_GRPC)
        http2_begin(connection);
    else if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0)
        connection_free(connection);
}

static void on_connection(void *state, struct MHD_Connection *http, void **context,
                          enum MHD_ConnectionNotificationCode code)
{
    struct server *server = state;

    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        connection_linger(*context);
        return;
    }
    struct connection *connection = server->connections.added;
    struct epoll_event event = {.events = EPOLLRDHUP | EPOLLONESHOT, .data.ptr = connection};
    server->connections.added = nullptr;
    connection->http = http;
    *context = connection;
    if (connection->listener->url.is_tls) {
        connection->tls_session =
            MHD_get_connection_info(http, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
        connection->tls = tls_serve(server->tls, connection->tls_session,
                                    callers_use_certificates(&server->callers));
    }
    if (epoll_ctl(server->connections.peers_fd, EPOLL_CTL_MOD, connection->fd, &event) != 0)
        connection_cut(connection);
}

/* ---- turns ---- */

static void hear(struct connection *connection, uint32_t events)
{
    if (connection->http2 != nullptr && !connection->handshake.is_open)
        http2_hear(connection->http2, events);
    else if (connection->http2 == nullptr && connection->http == nullptr &&
             connection->phase == PHASE_NEW)
        choose_protocol(connection, events);
    else
        connection_hear(connection, events);
}

static bool on_peers(void *state, short)
{
    struct server *server = state;
    struct epoll_event events[EVENTS_PER_TURN];
    int n = epoll_wait(server->connections.peers_fd, events, EVENTS_PER_TURN, 0);

    for (int i = 0; i < n; i++)
        hear(events[i].data.ptr, events[i].events);
    exchanges_release(server);
    return false;
}

/* The run comes after all sources of the turn, so that a revocation precedes the requests. */
static bool on_sockets(void *http, short)
{
    ((struct http_daemon *)http)->is_due = true;
    return false;
}

static void run(struct http_daemon *http)
{
    for (uint32_t i = 0; i < RUNS_PER_TURN && http->is_due; i++) {
        MHD_UNSIGNED_LONG_LONG wait_ms = 0;
        http->is_due = false;
        (void)MHD_run(http->daemon);
        http->is_due |= MHD_get_timeout(http->daemon, &wait_ms) == MHD_YES && wait_ms == 0;
    }
}

static void run_handshakes(struct connections *connections)
{
    uint64_t until_us = clock_mono_us() + HANDSHAKES_SLICE_US;

    while (handshakes_resume_next(&connections->handshakes)) {
        connection_wake(connections->handshakes.resumed);
        if (connections->handshakes.resumed->http2 != nullptr)
            http2_shake_hands(connections->handshakes.resumed->http2);
        else
            (void)MHD_run(connections->handshakes.resumed->daemon->daemon);
        handshakes_pause(&connections->handshakes);
        if (clock_mono_us() >= until_us)
            return;
    }
}

void connections_turn(struct connections *connections)
{
    for (unsigned i = 0; i < DAEMONS; i++)
        run(&connections->daemons[i]);
    run_handshakes(connections);
    http2_turn(&connections->due);
}

void connections_drain(struct connections *connections)
{
    for (enum connection_rank rank = 0; rank < RANK_CUT; rank++)
        for (struct list_link *link = connections->ranks[rank].first; link != nullptr;
             link = link->next)
            if (OWNER_OF(link, struct connection, link)->http2 != nullptr)
                http2_drain(OWNER_OF(link, struct connection, link)->http2);
}

bool connections_are_due(const struct connections *connections)
{
    for (unsigned i = 0; i < DAEMONS; i++)
        if (connections->daemons[i].is_due)
            return true;
    return connections->due.first != nullptr || connections->handshakes.lines.first != nullptr;
}

/* ---- start and stop ---- */

/* libmicrohttpd does not start without a certificate or this. tls_serve replaces it in each
 * session. GnuTLS chooses the parameters. */
/* NOLINTNEXTLINE(readability-function-size,readability-non-const-parameter) */
static int no_certificate(gnutls_session_t session, const gnutls_datum_t *issuers, int n_issuers,
                          const gnutls_pk_algorithm_t *algorithms, int n_algorithms,
                          gnutls_pcert_st **ret_chain, unsigned *ret_n, gnutls_privkey_t *ret_key)
{
    (void)session, (void)issuers, (void)n_issuers, (void)algorithms, (void)n_algorithms;
    *ret_chain = nullptr;
    *ret_n = 0;
    *ret_key = nullptr;
    return 0;
}

static bool start_daemon(struct server *server, unsigned kind)
{
    struct http_daemon *http = &server->connections.daemons[kind];
    const bool is_tls = (kind & DAEMON_TLS) != 0;
    const size_t room = (kind & DAEMON_ROOMY) != 0 ? ROOMY_CONNECTION_BYTES : CONNECTION_BYTES;
    unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;

    if (strtoul(MHD_get_version(), nullptr, 10) >= 1)
        flags |= USE_NO_THREAD_SAFETY;

    /* Without TLS, the options end where those of TLS begin. */
    http->daemon = MHD_start_daemon(
        flags | (is_tls ? MHD_USE_TLS : 0), 0, nullptr, nullptr, http1_on_data, nullptr,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)INT32_MAX, MHD_OPTION_CONNECTION_MEMORY_LIMIT, room,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, server, MHD_OPTION_URI_LOG_CALLBACK,
        http1_on_line, nullptr, MHD_OPTION_UNESCAPE_CALLBACK, http1_keep_escapes, nullptr,
        MHD_OPTION_NOTIFY_COMPLETED, http1_on_end, nullptr,
        is_tls ? MHD_OPTION_HTTPS_PRIORITIES : MHD_OPTION_END, TLS_PRIORITIES,
        MHD_OPTION_HTTPS_CERT_CALLBACK, no_certificate, MHD_OPTION_END);
    if (http->daemon == nullptr)
        return false;
    http->fd = MHD_get_daemon_info(http->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    loop_add_fd(server->env->loop, http->fd, POLLIN, (struct loop_fn){on_sockets, http});
    return true;
}

/* Connections must not take the descriptors that the sessions need. */
static uint64_t connections_max(const struct conf *conf)
{
    const uint64_t wanted = conf_u64(conf, SETTING_gateway_connections);
    const uint64_t limit = descriptors_limit();
    const uint64_t possible = limit > 2 * DESCRIPTORS_SPARE ? limit - DESCRIPTORS_SPARE : limit / 2;

    if (possible >= wanted)
        return wanted;
    if (possible < STRANGERS_MAX ||
        strcmp(conf_origin(conf, SETTING_gateway_connections), "default") != 0)
        LOG_WARN("fewer_connections", F_U64("connections", possible), F_U64("open_files", limit),
                 F_STR("hint", DESCRIPTORS_ADVICE "; or lower gateway_connections"));
    return possible;
}

enum apm_err connections_start(struct server *server, struct error_detail *ret_detail)
{
    struct connections *connections = &server->connections;

    connections->peers_fd = epoll_create1(EPOLL_CLOEXEC);
    if (connections->peers_fd < 0)
        return explain(ret_detail, APM_ERR_NO_DESCRIPTORS, DESCRIPTORS_ADVICE);
    connections->max = connections_max(server->env->conf);
    loop_add_fd(server->env->loop, connections->peers_fd, POLLIN,
                (struct loop_fn){on_peers, server});
    for (unsigned i = 0; i < DAEMONS; i++)
        if (((i & DAEMON_TLS) == 0 || server->tls != nullptr) && !start_daemon(server, i))
            return explain(ret_detail, APM_ERR_FAILED,
                           "libmicrohttpd does not start; it needs epoll, and TLS for https");
    return APM_OK;
}

static void stop_daemon(struct server *server, struct http_daemon *http)
{
    if (http->daemon == nullptr)
        return;
    loop_remove_fd(server->env->loop, http->fd);
    MHD_stop_daemon(http->daemon);
    http->daemon = nullptr;
}

void connections_stop(struct server *server)
{
    struct connections *connections = &server->connections;

    if (connections->max == 0)
        return;
    for (enum connection_rank rank = 0; rank < RANK_CUT; rank++)
        while (connections->ranks[rank].first != nullptr)
            connection_cut(OWNER_OF(connections->ranks[rank].first, struct connection, link));
    exchanges_release(server);
    connections_turn(connections); /* libmicrohttpd aborts if one is still suspended */
    while (connections->due.first != nullptr)
        http2_turn(&connections->due);
    for (unsigned i = 0; i < DAEMONS; i++)
        stop_daemon(server, &connections->daemons[i]);
    loop_remove_fd(server->env->loop, connections->peers_fd);
    (void)close(connections->peers_fd);
}
