/*
 * net - connections between simulated hosts, as ZeroMQ makes them over TCP.
 *
 * A connection keeps the order of its frames. A lost packet delays them. They are lost only when
 * the connection breaks, which its dialer notices some time later. It then connects again. flow.h
 * describes what happens on lines of limited bandwidth.
 */
#ifndef APM2_WHOLE_NET_H
#define APM2_WHOLE_NET_H

#include "common/platform/net/client_connection.h"
#include "tests/whole/net/flow.h"

/* One direction between two hosts. */
struct net_path {
    uint32_t delay_us;
    uint32_t slow_us, loss_one_in;
    uint64_t slow_until_us, lossy_until_us, cut_until_us;
    uint64_t loses_long_until_us; /* as when a tunnel's MTU is not discovered */
    uint64_t
        blocks_dialer_until_us; /* a firewall drops the connections dialled in this direction */
    struct net_line line;
};

extern struct net_path net_paths[HOSTS_MAX][HOSTS_MAX];

/* What the product takes for a ZeroMQ socket. Each packet's tag is its net_connection. */
struct net_socket {
    struct host *host;
    int fd;
    struct descriptor *inbox;
    struct curve_key key;
    struct net_dialer *dialer;        /* only a client's socket has one */
    uint64_t posted_bytes[HOSTS_MAX]; /* from each host; see net_arrived_bytes */

    /* Only for a socket that listens. */
    char address[128];                                              /* "n1:9090", or a local path */
    bool (*admits)(const void *owner, const struct curve_key *key); /* nullptr: any key */
    const void *owner;
    struct net_socket *older;
};

enum net_end { NET_DIALER, NET_LISTENER };

struct net_connection {
    uint64_t id;
    struct net_socket *ends[2];
    struct flow flows[2]; /* to each end */
    uint64_t noticed_us;  /* when both ends know that it is broken; NEVER while it works */
    bool is_admitted, is_blamed, is_forgotten;
};

struct net_dialer {
    struct net_socket *socket;
    struct host *host; /* nullptr: the address is a local path */
    char address[128];
    struct curve_key key;
    struct connection_status status;
    uint64_t due_us; /* of its next step */
    struct net_connection *connection;
};

struct net_socket *net_socket_new(void);
void net_listen(struct net_socket *socket, const char *address);
struct net_socket *net_listener_at(const char *address);

/* A target without a port is a local path. */
void net_dial(struct net_dialer *dialer, struct net_socket *socket,
              const struct client_target *target);
/* Takes the steps that are due, and returns whether it is connected. */
bool net_is_up(struct net_dialer *dialer);

/* nullptr: the listener knows that it has ended. */
struct net_connection *net_connection_of(uint64_t id);
uint32_t net_count_admitted(const struct net_socket *listener);
void net_send(struct net_connection *connection, enum net_end to, struct span frame);
/* Initialises ret_frame, unless nothing has arrived and the result is nullptr. */
struct net_connection *net_receive(struct net_socket *socket, zmq_msg_t *ret_frame);
/* Breaks all of the host's connections to other hosts. */
void net_reset(const struct host *host);
/* The same without a word to either end, as a NAT does it. With `other`, only those to that host.
 */
void net_forget(const struct host *host, const struct host *other);
/* All that the socket has received from that host, also of frames that are still incomplete. */
uint64_t net_arrived_bytes(const struct net_socket *socket, const struct host *from);
/* Whether `from` cannot connect to `to` at present, because of a cut or a firewall. */
bool net_is_blocked(const struct host *from, const struct host *to);

/* ---- for flow.c ---- */

uint64_t net_draw_delay_us(const struct flow *flow, struct span frame);
/* When the path lets a frame of this size pass. Breaks the connection if TCP gives up before. */
uint64_t net_await_path(struct flow *flow, size_t frame_size);

#endif
