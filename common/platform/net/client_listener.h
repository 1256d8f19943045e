/*
 * client_listener - accepts clients: any CURVE key, own socket, small frames.
 *
 * A ROUTER on the client port. A client is identified by the CURVE key of its connection
 * (`origin`, for quotas) and answered by its route, which dies with the connection. Malformed
 * or oversized messages only cost their sender.
 *
 * At most CLIENT_LISTENER_CONNECTIONS_MAX connections are held. connection_guard decides
 * which one has to go, by what client_listener_praise and _blame have reported. Messages that
 * are not taken or have no end may have about CLIENT_LISTENER_UNTAKEN_BYTES_MAX in all;
 * answers that have not arrived, about CLIENT_LISTENER_UNREAD_BYTES_MAX. Both limits shrink as
 * connections come, and beyond them connections are cut off (connection_rank.h).
 * client_listener_turn does all this.
 *
 * client_connection is the other end, for libapm2 and the command: a temporary key, and the
 * server's key from its card. One thread uses either; nothing blocks. A server known by name
 * is looked up, again and again, while the client sends and receives.
 */
#ifndef APM2_CLIENT_LISTENER_H
#define APM2_CLIENT_LISTENER_H

#include <zmq.h>

#include "common/platform/net/zap.h"
#include "common/platform/os/explain.h"
#include "common/platform/os/loop.h"
#include "common/pure/base/ids.h"

#define CLIENT_LISTENER_FRAME_BYTES_MAX (BUNDLE_BYTES_MAX + 4u * KIB)
#define CLIENT_LISTENER_ROUTE_BYTES_MAX 255u
#define CLIENT_LISTENER_CONNECTIONS_MAX 512u
#define CLIENT_LISTENER_UNTAKEN_BYTES_MAX (16u * MIB)
#define CLIENT_LISTENER_UNREAD_BYTES_MAX (16u * MIB)
#define CLIENT_LISTENER_UNREAD_OF_ONE_MAX (8u * MIB)

struct client_listener;

struct client_listener_config {
    void *context;
    struct zap *zap;     /* outlives the listener */
    const char *service; /* "consensus": its ZAP domain is "<service>.clients" */
    struct curve_pair curve;
    const char *address;
    uint16_t port;
};

/* PORT_IN_USE, CONFIG, DENIED, IO as bus_new. */
WARN_UNUSED enum apm_err client_listener_new(const struct client_listener_config *config,
                                             struct client_listener **ret_listener,
                                             struct error_detail *ret_detail);
void client_listener_destroy(struct client_listener **listener);

/* By the deadline, and at least once a second. Returns how many were cut off. */
uint32_t client_listener_turn(struct client_listener *listener, uint64_t now_ms);

/* As guard_deadline_ms and guard_has_backlog. */
uint64_t client_listener_deadline_ms(const struct client_listener *listener);
bool client_listener_has_backlog(const struct client_listener *listener);

/* To poll, as bus_socket. */
void *client_listener_socket(struct client_listener *listener);
/* `fn` is called while messages wait, until loop_remove_socket. */
void client_listener_attach(struct client_listener *listener, struct loop *loop, struct loop_fn fn);

/* Where an answer goes. Opaque; compared by bytes. */
struct client_listener_route {
    uint64_t connection; /* the guard's ticket */
    uint8_t size;
    uint8_t bytes[CLIENT_LISTENER_ROUTE_BYTES_MAX];
};

/* Not to be copied: the bytes of a small frame live inside it. */
struct client_listener_message {
    struct client_listener_route route;
    struct curve_key origin;
    struct span body;
    zmq_msg_t frame;
};

enum client_listener_got {
    CLIENT_LISTENER_NOTHING,
    CLIENT_LISTENER_MESSAGE,
    CLIENT_LISTENER_REFUSED, /* one message taken and dropped: there may be more */
};

/* ret_message is set, and to be released, only on CLIENT_LISTENER_MESSAGE. */
enum client_listener_got client_listener_receive(struct client_listener *listener,
                                                 struct client_listener_message *ret_message);
void client_listener_message_release(struct client_listener_message *message);

/* NOT_FOUND: the client has gone. BUSY: it does not read its answers; dropped. */
WARN_UNUSED enum apm_err client_listener_send(struct client_listener *listener,
                                              const struct client_listener_route *route,
                                              struct span body);

/* The client sent something good that `signer` signed, or something faulty. */
void client_listener_praise(struct client_listener *listener,
                            const struct client_listener_route *route, const struct key *signer);
void client_listener_blame(struct client_listener *listener,
                           const struct client_listener_route *route);
/* It has been praised and not blamed since. */
bool client_listener_knows(const struct client_listener *listener,
                           const struct client_listener_route *route);
/* It sent something faulty. */
bool client_listener_blamed(const struct client_listener *listener,
                            const struct client_listener_route *route);

uint64_t client_listener_refused(const struct client_listener *listener);

struct client_connection;

/* How many answers, of up to a MiB each, may wait to be read. FEW is for callers that read all the
 * time, MANY for programs that may send much before they read. */
enum client_queue { CLIENT_QUEUE_FEW = 16, CLIENT_QUEUE_MANY = 4096 };

struct client_target {
    const char *address;
    uint16_t port;
    const struct curve_key *key;
    enum client_queue queue;
};

/* The node may lie, and send without end. Spend no work on an answer that it does not owe. */
WARN_UNUSED enum apm_err client_connection_new(void *context, const struct client_target *target,
                                               struct client_connection **ret_client);
/* To the admin socket of a node on this host. Its permissions protect it, so it has no keys. */
WARN_UNUSED enum apm_err client_connection_new_local(void *context, const char *path,
                                                     struct client_connection **ret_client);
void client_connection_destroy(struct client_connection **client);
void *client_connection_socket(struct client_connection *client);
/* Its temporary key, by which the server knows it. */
const struct curve_key *client_connection_key(const struct client_connection *client);
/* BUSY: not connected (yet), or the queue is full. */
WARN_UNUSED enum apm_err client_connection_send(struct client_connection *client, struct span body);
/* False: nothing there. ret_frame is zmq_msg_init'ed here and closed by the caller. */
bool client_connection_receive(struct client_connection *client, zmq_msg_t *ret_frame);

#endif
