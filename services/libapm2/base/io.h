/*
 * io - all that the library asks of the operating system while it runs: time, randomness, network.
 *
 * io.c is the only implementation that is shipped. A simulator links its own in that file's place.
 */
#ifndef APM2_IO_H
#define APM2_IO_H

#include "common/platform/net/client_connection.h"
#include "common/platform/net/greeting.h"
#include "common/platform/os/clock.h"

/* Monotonic, and goes on while the machine is suspended. All timers use this clock. */
uint64_t io_now_ms(void);
/* Monotonic, for latencies. */
uint64_t io_now_us(void);
uint64_t io_wall_ms(void);

void io_random(void *ret_bytes, size_t size);

/* What the sockets of one cluster handle share. */
struct io_network;
/* One connection, as in client_connection.h. */
struct io_socket;

/* Can this process use the network at all? Starts no thread, so the program may still fork. */
[[nodiscard]] enum apm_err io_check(struct error_detail *ret_detail);
/* Creates the network with the first socket. A `local_path` replaces the target. */
[[nodiscard]] enum apm_err io_connect(struct io_network **network,
                                      const struct client_target *target, const char *local_path,
                                      struct io_socket **ret_socket,
                                      struct error_detail *ret_detail);
void io_close(struct io_socket *socket);
/* After its last socket is closed. */
void io_network_close(struct io_network *network);

/* False: the socket is not connected, or its queue is full. */
bool io_send(struct io_socket *socket, struct span frame);
/* The frame is valid until the next call. False: none has arrived. */
bool io_receive(struct io_socket *socket, struct span *ret_frame);
struct arrival io_arrival(const struct io_socket *socket);
uint64_t io_delivered_bytes(const struct io_socket *socket);
struct connection_status io_status(struct io_socket *socket);
const struct curve_key *io_key(const struct io_socket *socket);
/* For apm2_client_fd. */
int io_descriptor(struct io_socket *socket);

/* Fetches the greeting at a host's default greeting port, on a thread that ends within seconds. */
struct io_greeting;

/* nullptr: no thread or descriptor is to be had. */
struct io_greeting *io_greeting_start(const char *host);
bool io_greeting_is_done(const struct io_greeting *fetch);
/* Once it is done. nullptr: no greeting has come. */
const struct greeting *io_greeting_result(const struct io_greeting *fetch);
/* At any time. nullptr is fine. */
void io_greeting_end(struct io_greeting **fetch);

#define IO_WAIT_MAX (3u * VALIDATORS_MAX)
/* Waits until a socket has a frame, has connected or has room again, or `fd` (-1: none) is
 * readable. Returns true in the last case. A caller with an `fd` has to call it again whenever
 * io_receive finds nothing. */
bool io_wait(struct io_socket *const *sockets, uint32_t n, int fd, int timeout_ms);

#endif
