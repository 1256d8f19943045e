/*
 * client_connection - the clients' end of client_listener.h.
 *
 * It has a temporary key, and takes the server's key from its card. It connects and reconnects in
 * the background, and looks up a server's name while the client sends and receives. One thread uses
 * it, and nothing blocks.
 */
#ifndef APM2_CLIENT_CONNECTION_H
#define APM2_CLIENT_CONNECTION_H

#include "common/platform/net/arrival.h"
#include "common/platform/net/client_listener.h"

struct client_connection;

/* How many answers, of up to a MiB each, may wait to be read. FEW is for callers that read all the
 * time, MANY for programs that may send much before they read. */
enum client_queue { CLIENT_QUEUE_FEW = 16, CLIENT_QUEUE_MANY = 4096 };

struct client_target {
    const char *address;
    uint16_t port;
    const struct curve_key *key;
    enum client_queue queue;
    bool is_observed; /* for client_connection_status; takes two descriptors while not connected */
    const struct curve_pair *own; /* the connection's temporary key; nullptr: it makes a new one */
};

/* The node may lie, and send without end. Spend no work on an answer that it does not owe. */
[[nodiscard]] enum apm_err client_connection_new(void *context, const struct client_target *target,
                                                 struct client_connection **ret_client);
/* To the admin socket of a node on this host. Its permissions protect it, so it has no keys. */
[[nodiscard]] enum apm_err client_connection_new_local(void *context, const char *path,
                                                       struct client_connection **ret_client);
void client_connection_destroy(struct client_connection **client);
void *client_connection_socket(struct client_connection *client);
/* Its temporary key, by which the server knows it. */
const struct curve_key *client_connection_key(const struct client_connection *client);
/* BUSY: not connected (yet), or the queue is full. */
[[nodiscard]] enum apm_err client_connection_send(struct client_connection *client,
                                                  struct span body);
/* False: nothing there. ret_frame is zmq_msg_init'ed here and closed by the caller. */
bool client_connection_receive(struct client_connection *client, zmq_msg_t *ret_frame);

enum connection_state {
    CONNECTION_DIALING,
    CONNECTION_UNRESOLVED,  /* the server's name has no address yet */
    CONNECTION_REFUSED,     /* the last attempt of TCP failed */
    CONNECTION_HANDSHAKING, /* TCP is connected */
    CONNECTION_REJECTED,    /* the other end closed the last connection during its handshake */
    CONNECTION_UP,
};

struct connection_status {
    enum connection_state state;
    uint64_t round_trip_ms; /* as far as the last attempt to connect has shown it; 0: not at all */
    uint32_t distance_us;   /* the round trip of TCP alone, from the handshake on; 0: unknown */
};

/* Call this several times a second while it is not up. A lost connection shows only after a failed
 * send, or after client_connection_check. */
struct connection_status client_connection_status(struct client_connection *client);
/* Notices a lost connection without sending. It takes a system call. */
void client_connection_check(struct client_connection *client);
struct arrival client_connection_arrival(const struct client_connection *client);
/* What the other end has acknowledged since it was connected. It takes a system call. */
uint64_t client_connection_delivered_bytes(const struct client_connection *client);

#endif
