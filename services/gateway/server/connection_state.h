/*
 * connection_state - the data of listeners and connections, which the files that serve them share.
 */
#ifndef APM2_GATEWAY_CONNECTION_STATE_H
#define APM2_GATEWAY_CONNECTION_STATE_H

#include <netinet/in.h>

#include "common/pure/base/list.h"
#include "services/gateway/server/pending.h"
#include "services/gateway/server/retries.h"
#include "services/gateway/server/socket_address.h"
#include "services/gateway/server/tls.h"
#include "services/gateway/server/url.h"

#define LISTENERS_MAX 16u

struct server;

struct listener {
    struct server *server;
    struct url url;
    int fd;             /* -1: closed */
    struct timer pause; /* while no descriptor is free */
};

struct listeners {
    uint32_t n;
    struct listener list[LISTENERS_MAX];
};

/* A connection's part. */
struct handshake {
    bool is_open;
    uint64_t n_received;
    struct list_link in_line; /* while it has input and waits for its turn */
};

struct handshakes {
    struct list lines;          /* one for each address that waits */
    struct connection *resumed; /* between handshakes_resume_next and handshakes_pause */
};

#define CONNECTION_REQUEST_MS 5000u /* from connecting, or from a later request's first line */
#define CONNECTION_STALL_MS 10000u  /* in which the client reads nothing of what waits for it */
#define CONNECTION_IDLE_MS 120000u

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
    struct MHD_Connection *http; /* nullptr while it lingers, and unless it speaks HTTP/1 */
    struct http_daemon *daemon;  /* which has `http` */
    struct http2 *http2;         /* nullptr unless it speaks gRPC */
    struct tls *tls;             /* nullptr: plain */
    gnutls_session_t tls_session;
    struct list_link in_due;   /* only for gRPC */
    struct retries retries[2]; /* likewise; of calls with one message, and of streams */
    struct handshake handshake;
    struct hash fingerprint;       /* of the client's certificate */
    uint64_t certificate_ends_ms;  /* 0: not looked at yet */
    struct client_verdict verdict; /* of the callers' authorities; valid until its `ends_ms` */
    uint64_t n_changes_judged;     /* of the callers, at that verdict */
    union socket_address peer;
    socklen_t peer_size;
    struct exchange *exchange;     /* nullptr between requests */
    struct MHD_Response *response; /* its answer, until that is queued */
    uint32_t n_streams;            /* of callers; with one, its client may pause for any time */
    bool awaits_turn;              /* before the body of its request is read */
    bool answers_early;            /* a refusal does not wait for that body */
    bool is_suspended, has_hung_up;
};

struct http_daemon {
    struct MHD_Daemon *daemon; /* nullptr: no listener needs it */
    int fd;
    bool is_due;
};

/* libmicrohttpd gives all connections of a daemon the same room for a request's head. The index of
 * a daemon is a sum of these. */
enum { DAEMON_TLS = 1, DAEMON_ROOMY = 2, DAEMONS = 4 };

struct connections {
    struct http_daemon daemons[DAEMONS];
    int peers_fd; /* epoll, for hang-ups, handshakes and lingering connections */
    struct handshakes handshakes;
    struct list due; /* connections of gRPC that have something to read or to write */
    struct list ranks[RANK_END];
    uint64_t n[RANK_END];
    uint64_t max;
    struct connection *added; /* during MHD_add_connection */
};

#endif
