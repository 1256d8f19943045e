/*
 * connections - the open connections: how many there are, and how long each step may take.
 *
 * Their first bytes choose the protocol (protocol.h). http2.h serves those of gRPC.
 * libmicrohttpd reads and writes the others, driven by our loop. Its own limits do not suffice: its
 * timeout counts only silence, it stops accepting when it is full, and it does not notice that a
 * suspended connection has hung up.
 */
#ifndef APM2_GATEWAY_CONNECTIONS_H
#define APM2_GATEWAY_CONNECTIONS_H

#include <microhttpd.h>
#include <netinet/in.h>

#include "services/gateway/server/handshakes.h"
#include "services/gateway/server/listeners.h"
#include "services/gateway/server/tls.h"
#include "services/libapm2/base/list.h"

#define CONNECTION_REQUEST_MS 5000u /* from connecting, or from a later request's first line */
#define CONNECTION_STALL_MS 10000u  /* in which the client reads nothing of what waits for it */
#define CONNECTION_IDLE_MS 120000u

union socket_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

enum connection_phase {
    PHASE_NEW,
    PHASE_READING,
    PHASE_WAITING, /* for a handler's answer or a stream's next message; without a deadline */
    PHASE_WRITING,
    PHASE_IDLE,
    PHASE_LINGERING, /* see connection_linger */
};

/* When room is needed, these give way in this order. A connection in use never does. */
enum connection_rank { RANK_STRANGER, RANK_IDLE, RANK_IN_USE, RANK_CUT, RANK_END };

struct connection {
    struct server *server;
    const struct listener *listener;
    struct list_link link;
    enum connection_rank rank;
    enum connection_phase phase;
    struct timer deadline;

    int fd;
    struct MHD_Connection *http; /* NULL while it lingers, and unless it speaks HTTP/1 */
    struct http2 *http2;         /* NULL unless it speaks gRPC */
    struct tls *tls;             /* NULL: plain */
    struct handshake handshake;
    struct hash fingerprint;      /* of the client's certificate */
    uint64_t certificate_ends_ms; /* 0: not looked at yet */
    union socket_address peer;
    socklen_t peer_size;
    struct exchange *exchange; /* NULL between requests */
    bool is_suspended, has_hung_up;
};

struct http_daemon {
    struct MHD_Daemon *daemon; /* NULL: no listener needs it */
    int fd;
    bool is_due;
};

struct connections {
    struct http_daemon plain, secure;
    int peers_fd; /* epoll, for hang-ups, handshakes and lingering connections */
    struct handshakes handshakes;
    struct list due; /* of struct http2: they have something to read or to write */
    struct list ranks[RANK_END];
    uint64_t n[RANK_END];
    uint64_t max;
    struct connection *added; /* during MHD_add_connection */
};

WARN_UNUSED enum apm_err connections_start(struct server *server, struct error_detail *ret_detail);
void connections_stop(struct server *server);
/* Takes the descriptor. False: it was turned away, which costs next to nothing. */
bool connections_add(const struct listener *listener, int fd, const union socket_address *peer,
                     socklen_t peer_size);
/* Tells the clients of gRPC to take new calls elsewhere. */
void connections_drain(struct connections *connections);
/* Reads requests, runs their handlers, and writes answers. */
void connections_turn(struct connections *connections);
bool connections_are_due(const struct connections *connections);
uint64_t connections_count(const struct connections *connections);

/* ---- connection.c ---- */

/* Sets the phase's deadline anew. */
void connection_enter(struct connection *connection, enum connection_phase phase);
void connection_set_rank(struct connection *connection, enum connection_rank rank);
/* Only inside a callback of libmicrohttpd for this connection. */
void connection_suspend(struct connection *connection);
/* There is something to write. */
void connection_wake(struct connection *connection);
/* Ends its exchange, and has it closed in the next turn. One that no library serves is freed at
 * once. */
void connection_cut(struct connection *connection);
/* Writes a last answer past libmicrohttpd, which cannot answer in the middle of a request. */
void connection_send_last(struct connection *connection, unsigned status, enum apm_err err,
                          const char *message);
/* What epoll has reported on `peers_fd`. It may free the connection. */
void connection_hear(struct connection *connection, uint32_t events);
/* libmicrohttpd is about to close it. Closing a socket with unread input would reset it, and the
 * client might lose the refusal of its oversized request. So the input is dropped for a while. */
void connection_linger(struct connection *connection);
void connection_free(struct connection *connection);

gnutls_session_t connection_tls_session(const struct connection *connection);
/* Without brackets; an IPv4 address also if it is mapped into IPv6. */
void socket_address_text(const union socket_address *address, char ret_text[INET6_ADDRSTRLEN]);

#endif
