/*
 * bus_socket - ZeroMQ sockets with the bounds that every connection here has.
 *
 * Whoever makes a socket closes it with zmq_close. No ZMTP heartbeats: libzmq
 * 4.3.4 aborts on them. Dead connections are found by TCP.
 */
#ifndef APM2_BUS_SOCKET_H
#define APM2_BUS_SOCKET_H

#include <zmq.h>

#include "common/platform/keys/keyfile.h"
#include "common/platform/os/explain.h"

struct bus_socket_bounds {
    int64_t frame_bytes_max;
    int receive_frames_max; /* per connection */
    int send_frames_max;
};

/* The context is one of zmq_hooks_context_new. nullptr: out of descriptors, or the context ends. */
void *bus_socket_new(void *context, int type, const struct bus_socket_bounds *bounds);

/* libzmq's network threads in a service: one for the peers, one for sockets that are set apart. */
#define BUS_SOCKET_THREADS 2
/* Before it is bound. Its handshakes and decryption then delay no vote. */
void bus_socket_set_apart(void *context, void *socket);
void bus_socket_set_int(void *socket, int option, int value);

/* A name is looked up first, for BIND_LOOKUP_MS at most. PORT_IN_USE, CONFIG (not an
 * address of this host), DENIED, IO. */
#define BIND_LOOKUP_MS 5000
[[nodiscard]] enum apm_err bus_socket_bind(void *socket, const char *address, uint16_t port,
                                           struct error_detail *ret_detail);

/* Makes it a CURVE client of this server, for the connections made from now on. */
bool bus_socket_secure(void *socket, const struct curve_key *server, const struct curve_pair *pair);
/* Connects to a number, IPv4 or IPv6. Names: see dialer.h. False: no such address. */
bool bus_socket_dial(void *socket, const char *number, uint16_t port);

#define BUS_ENDPOINT_BYTES_MAX 300u
void bus_endpoint(const char *address, uint16_t port, char ret_text[BUS_ENDPOINT_BYTES_MAX]);

/* A socket that receives these ZMQ_EVENTs of `watched`, however many wait. nullptr as above. */
void *bus_socket_monitor(void *context, void *watched, int events);
/* Call it before `watched` is closed. */
void bus_socket_monitor_end(void *watched, void *monitor);

/* Takes [route][body] off a ROUTER without blocking. Both are zmq_msg_init'ed by
 * the caller. 0: nothing there. -1: taken, but not of this form. 1: here it is.
 * *is_used is the loop's (loop_add_socket). It is cleared when nothing was there: libzmq has then
 * handled all its commands, so the next message makes the descriptor readable. */
int bus_socket_receive(void *router, bool *is_used, zmq_msg_t *route, zmq_msg_t *body);

/* The monitor's next event and the descriptor that it is about. False: none waits. */
bool bus_socket_next_event(void *monitor, uint16_t *ret_event, int *ret_fd);

/* True if a complete message is ready to be received, or if libzmq cannot tell. */
bool bus_socket_has_message(void *socket);

#endif
