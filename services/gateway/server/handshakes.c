#include "services/gateway/server/handshakes.h"

#include <errno.h>
#include <microhttpd.h>
#include <stdlib.h>
#include <sys/epoll.h>

#include "common/platform/os/mem.h"
#include "services/gateway/server/server_state.h"

constexpr unsigned NETWORK_BYTES =
    8; /* of an IPv6 address: one host can use all that begin alike */

struct line {
    struct list_link link;
    struct in6_addr address;
    struct list waiting;
    uint64_t n_waiting;
};

/* ---- lines ---- */

static struct in6_addr address_of(const union socket_address *peer)
{
    struct in6_addr address = {.s6_addr = {[10] = 0xff, [11] = 0xff}};

    if (peer->any.sa_family == AF_INET) {
        memcpy(&address.s6_addr[12], &peer->v4.sin_addr, sizeof(peer->v4.sin_addr));
        return address;
    }
    address = peer->v6.sin6_addr;
    if (!IN6_IS_ADDR_V4MAPPED(&address))
        memset(&address.s6_addr[NETWORK_BYTES], 0, sizeof(address) - NETWORK_BYTES);
    return address;
}

static struct line *find_line(const struct handshakes *handshakes, struct in6_addr address)
{
    for (struct list_link *link = handshakes->lines.first; link != nullptr; link = link->next) {
        struct line *line = OWNER_OF(link, struct line, link);
        if (memcmp(line->address.s6_addr, address.s6_addr, sizeof(address.s6_addr)) == 0)
            return line;
    }
    return nullptr;
}

uint64_t handshakes_count_waiting(const struct handshakes *handshakes,
                                  const union socket_address *peer)
{
    const struct line *line = find_line(handshakes, address_of(peer));

    return line != nullptr ? line->n_waiting : 0;
}

void handshake_line_up(struct connection *connection)
{
    struct handshakes *handshakes = &connection->server->connections.handshakes;
    const struct in6_addr address = address_of(&connection->peer);
    struct line *line = find_line(handshakes, address);

    if (line == nullptr) {
        line = mem_new(1, sizeof(*line));
        line->address = address;
        list_append(&handshakes->lines, &line->link);
    }
    list_append(&line->waiting, &connection->handshake.in_line);
    line->n_waiting++;
}

static void leave_line(struct handshake *handshake)
{
    if (handshake->in_line.list == nullptr)
        return;
    struct line *line = OWNER_OF(handshake->in_line.list, struct line, waiting);

    list_remove(&handshake->in_line);
    if (--line->n_waiting > 0)
        return;
    list_remove(&line->link);
    free(line);
}

/* ---- one handshake ---- */

/* A connection that was cut may still have input, which must not cost a step. */
static ssize_t receive(gnutls_transport_ptr_t state, void *bytes, size_t capacity)
{
    struct connection *connection = state;
    struct handshake *handshake = &connection->handshake;

    if (connection->rank == RANK_CUT ||
        (handshake->is_open && handshake->n_received > HANDSHAKE_BYTES_MAX)) {
        errno = ECONNRESET;
        return -1;
    }
    ssize_t n = recv(connection->fd, bytes, capacity, 0);
    handshake->n_received += n > 0 ? (uint64_t)n : 0;
    return n;
}

static void listen_for(struct connection *connection, uint32_t events)
{
    struct epoll_event event = {.events = events | EPOLLRDHUP | EPOLLONESHOT,
                                .data.ptr = connection};

    (void)epoll_ctl(connection->server->connections.peers_fd, EPOLL_CTL_MOD, connection->fd,
                    &event);
}

/* libmicrohttpd's manual allows this only in a request's callbacks, so that the connection cannot
 * be in use or freed. Between two runs of our one thread it is neither. */
static void suspend(struct connection *connection, uint32_t events)
{
    connection->is_suspended = connection->http != nullptr;
    if (connection->is_suspended)
        MHD_suspend_connection(connection->http);
    listen_for(connection, events);
}

void handshake_begin(struct connection *connection)
{
    gnutls_session_t session = connection->tls_session;
    gnutls_transport_ptr_t receiver, sender;

    gnutls_transport_get_ptr2(session, &receiver, &sender);
    gnutls_transport_set_ptr2(session, connection, sender);
    gnutls_transport_set_pull_function(session, receive);
    connection->handshake.is_open = true;
    suspend(connection, EPOLLIN);
}

void handshake_abandon(struct connection *connection)
{
    struct handshakes *handshakes = &connection->server->connections.handshakes;

    leave_line(&connection->handshake);
    connection->handshake.is_open = false;
    if (handshakes->resumed == connection)
        handshakes->resumed = nullptr;
}

/* ---- steps ---- */

bool handshakes_resume_next(struct handshakes *handshakes)
{
    if (handshakes->lines.first == nullptr)
        return false;
    struct line *line = OWNER_OF(handshakes->lines.first, struct line, link);

    list_append(&handshakes->lines, &line->link);
    handshakes->resumed = OWNER_OF(line->waiting.first, struct connection, handshake.in_line);
    leave_line(&handshakes->resumed->handshake);
    return true;
}

void handshakes_pause(struct handshakes *handshakes)
{
    struct connection *connection = handshakes->resumed;

    handshakes->resumed = nullptr;
    if (connection == nullptr)
        return;
    gnutls_session_t session = connection->tls_session;
    connection->handshake.is_open = !tls_is_established(session);
    if (connection->handshake.is_open)
        suspend(connection, gnutls_record_get_direction(session) == 0 ? EPOLLIN : EPOLLOUT);
    else
        listen_for(connection, 0);
}
