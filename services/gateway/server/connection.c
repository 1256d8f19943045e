#include "services/gateway/server/connection.h"

#include <errno.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/handshakes.h"
#include "services/gateway/server/timers.h"

constexpr unsigned VANISHED_MS = 55000;
constexpr unsigned VANISHED_TRIES = 3;
constexpr unsigned LINGER_MS = 2000;
constexpr unsigned LINGER_READ_BYTES = 256u * 1024u;

void connection_set_rank(struct connection *connection, enum connection_rank rank)
{
    struct connections *connections = &connection->server->connections;

    if (connection->rank == RANK_CUT)
        return;
    connections->n[connection->rank] -= connection->link.list != nullptr;
    connections->n[rank]++;
    connection->rank = rank;
    list_append(&connections->ranks[rank], &connection->link);
}

void connection_free(struct connection *connection)
{
    struct connections *connections = &connection->server->connections;

    connections->n[connection->rank]--;
    list_remove(&connection->link);
    timer_cancel(&connection->deadline);
    tls_unref(&connection->tls);
    if (connection->http == nullptr && connection->fd >= 0)
        (void)close(connection->fd);
    free(connection);
}

void connection_wake(struct connection *connection)
{
    struct connections *connections = &connection->server->connections;

    if (connection->http2 != nullptr) {
        if (connection->in_due.list == nullptr)
            list_append(&connections->due, &connection->in_due);
        return;
    }
    if (connection->is_suspended)
        MHD_resume_connection(connection->http);
    connection->is_suspended = false;
    connection->daemon->is_due = true;
}

static void cut_open(struct connection *connection)
{
    connection_set_rank(connection, RANK_CUT);
    timer_cancel(&connection->deadline);
    handshake_abandon(connection);
    if (connection->exchange != nullptr)
        exchange_finish(connection->exchange);
    if (connection->http2 == nullptr) /* which says goodbye first */
        (void)shutdown(connection->fd, SHUT_RDWR);
    connection_wake(connection);
}

void connection_cut(struct connection *connection)
{
    if (connection->http == nullptr && connection->http2 == nullptr)
        connection_free(connection);
    else
        cut_open(connection);
}

void connection_suspend(struct connection *connection)
{
    if (connection->has_hung_up) {
        cut_open(connection);
        return;
    }
    connection_enter(connection, PHASE_WAITING);
    MHD_suspend_connection(connection->http);
    connection->is_suspended = true;
}

void connection_send_last(struct connection *connection, unsigned status, enum apm_err err,
                          const char *message)
{
    if (connection->http2 != nullptr ||
        (connection->listener->url.is_tls &&
         (connection->tls == nullptr || connection->handshake.is_open)))
        return;
    char *body = mem_printf("{\"code\":\"%s\",\"message\":\"%s\"}\n", apm_err_name(err), message);
    char *text = mem_printf("HTTP/1.1 %u %s\r\nConnection: close\r\n"
                            "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
                            status, MHD_get_reason_phrase_for(status), strlen(body), body);

    if (connection->tls != nullptr)
        (void)gnutls_record_send(connection->tls_session, text, strlen(text));
    else
        (void)send(connection->fd, text, strlen(text), MSG_NOSIGNAL | MSG_DONTWAIT);
    free(text);
    free(body);
}

/* ---- deadlines ---- */

void connection_drop_output(const struct connection *connection)
{
    static const struct linger reset = {.l_onoff = 1, .l_linger = 0};

    (void)setsockopt(connection->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
}

/* TCP_USER_TIMEOUT would also close the connection of a living host whose program has paused. */
static bool has_vanished(const struct connection *connection)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);

    return getsockopt(connection->fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
           info.tcpi_last_ack_recv >= VANISHED_MS &&
           (info.tcpi_retransmits >= VANISHED_TRIES || info.tcpi_probes >= VANISHED_TRIES);
}

static bool may_wait(const struct connection *connection)
{
    return connection->phase == PHASE_WAITING ||
           (connection->phase == PHASE_WRITING && connection->n_streams > 0 &&
            !connection->server->is_draining);
}

static void on_deadline(void *state)
{
    struct connection *connection = state;
    struct metrics *metrics = connection->server->env->metrics;

    if (may_wait(connection) && !has_vanished(connection)) {
        connection_enter(connection, connection->phase);
        return;
    }
    if (connection->phase == PHASE_NEW || connection->phase == PHASE_READING) {
        metric_add(metrics, METRIC_gateway_cut_total, LABEL_slow_request, 1);
        connection_send_last(connection, MHD_HTTP_REQUEST_TIMEOUT, APM_ERR_TIMED_OUT,
                             "the whole request has to arrive within 5 seconds");
    } else if (connection->phase == PHASE_WRITING) {
        metric_add(metrics, METRIC_gateway_cut_total, LABEL_slow_reader, 1);
        connection_drop_output(connection);
    }
    connection_cut(connection);
}

void connection_enter(struct connection *connection, enum connection_phase phase)
{
    static const uint64_t limits_ms[] = {
        [PHASE_NEW] = CONNECTION_REQUEST_MS,   [PHASE_READING] = CONNECTION_REQUEST_MS,
        [PHASE_WAITING] = CONNECTION_STALL_MS, [PHASE_WRITING] = CONNECTION_STALL_MS,
        [PHASE_IDLE] = CONNECTION_IDLE_MS,     [PHASE_LINGERING] = LINGER_MS,
    };
    bool keeps_deadline = connection->phase == PHASE_NEW && phase == PHASE_READING;

    connection->phase = phase;
    if (connection->rank != RANK_CUT && !keeps_deadline)
        timer_set(&connection->deadline, connection->server, limits_ms[phase], on_deadline,
                  connection);
}

/* ---- the peer's end ---- */

/* False: the peer has closed its side. */
static bool drop_input(int fd)
{
    UNCLEARED char room[LINGER_READ_BYTES / 4];
    ssize_t n = 1;

    for (size_t total = 0; n > 0 && total < LINGER_READ_BYTES; total += sizeof(room))
        n = recv(fd, room, sizeof(room), MSG_DONTWAIT | MSG_TRUNC);
    return n > 0 || (n < 0 && errno == EAGAIN);
}

void connection_hear(struct connection *connection, uint32_t events)
{
    if (connection->handshake.is_open && (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) == 0) {
        handshake_line_up(connection);
    } else if (connection->phase != PHASE_LINGERING) {
        connection->has_hung_up = true;
        if (connection->phase == PHASE_WAITING || connection->handshake.is_open)
            cut_open(connection);
    } else if (!drop_input(connection->fd)) {
        connection_free(connection);
    }
}

void connection_linger(struct connection *connection)
{
    int peers_fd = connection->server->connections.peers_fd;
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = connection};

    handshake_abandon(connection);
    (void)epoll_ctl(peers_fd, EPOLL_CTL_DEL, connection->fd, nullptr);
    int fd = connection->rank != RANK_CUT && drop_input(connection->fd)
                 ? fcntl(connection->fd, F_DUPFD_CLOEXEC, 0)
                 : -1;
    if (fd < 0) {
        connection_free(connection);
        return;
    }
    connection->fd = fd;
    connection->http = nullptr;
    (void)shutdown(fd, SHUT_WR);
    (void)epoll_ctl(peers_fd, EPOLL_CTL_ADD, fd, &event);
    connection_set_rank(connection, RANK_STRANGER);
    connection_enter(connection, PHASE_LINGERING);
}
