/*
 * client_listener - accepts clients: any CURVE key, own socket, small frames.
 *
 * A ROUTER on the client port. A client is identified by the CURVE key of its connection
 * (`origin`, for quotas) and answered by its route, which dies with the connection. Malformed
 * or oversized messages only cost their sender.
 *
 * A limited number of actors' connections is admitted. A quarter more are held, so that newcomers
 * can be told of the limit and holders can renew. Beyond that, connection_guard cuts off one that
 * is not admitted. Messages that are not taken or have no end may have about
 * CLIENT_LISTENER_WAITING_BYTES_MAX in all, and so may answers that have not arrived. Both limits
 * shrink as connections come, and beyond them connections are cut off (connection_rank.h).
 * client_listener_turn does all this.
 *
 * One thread uses a listener, and nothing blocks. client_connection.h is the other end.
 */
#ifndef APM2_CLIENT_LISTENER_H
#define APM2_CLIENT_LISTENER_H

#include <zmq.h>

#include "common/platform/net/zap.h"
#include "common/platform/os/explain.h"
#include "common/platform/os/loop.h"
#include "common/pure/base/ids.h"

#define CLIENT_LISTENER_FRAME_BYTES_MAX (LARGE_BUNDLE_BYTES_MAX + 4u * KIB)
#define CLIENT_LISTENER_ROUTE_BYTES_MAX 255u
#define CLIENT_LISTENER_ADMITTED_DEFAULT 512u
#define CLIENT_LISTENER_HELD(admitted) ((admitted) + (admitted) / 4 + 16)
#define CLIENT_LISTENER_WAITING_BYTES_MAX (16u * MIB)
/* A handshake takes four round trips, and longer if packets are lost. */
#define CLIENT_LISTENER_HANDSHAKE_MS 20000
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
[[nodiscard]] enum apm_err client_listener_new(const struct client_listener_config *config,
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
[[nodiscard]] enum apm_err client_listener_send(struct client_listener *listener,
                                                const struct client_listener_route *route,
                                                struct span body);

/* Lowering the limit ends no admission. */
void client_listener_set_limit(struct client_listener *listener, uint32_t admitted_max);
/* The client has proven that it acts for this tenant. False: the limit is reached, and no other
 * tenant has far more connections. An urgent client may exceed the limit by an eighth. */
bool client_listener_admit(struct client_listener *listener,
                           const struct client_listener_route *route, uint32_t tenant,
                           bool is_urgent);
uint32_t client_listener_count_admitted(const struct client_listener *listener);
/* The client sent something faulty. */
void client_listener_blame(struct client_listener *listener,
                           const struct client_listener_route *route);
/* It has been admitted and not blamed since. */
bool client_listener_knows(const struct client_listener *listener,
                           const struct client_listener_route *route);
/* It sent something faulty. */
bool client_listener_blamed(const struct client_listener *listener,
                            const struct client_listener_route *route);

#endif
