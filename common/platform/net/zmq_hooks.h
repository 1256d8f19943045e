/*
 * zmq_hooks - functions that libzmq calls in place of libc's and libsodium's.
 *
 * libzmq 4.3.4 accepts much that we never send, has no option to refuse it, and aborts or leaks on
 * some of it (docs/security.md). These functions make such a connection fail like any other that is
 * broken. The filters apply only to contexts that are made here, because a program that uses
 * libapm2 may have sockets of its own. One hook applies to all sockets of the process: a CURVE
 * handshake with a server key of small order fails instead of aborting.
 */
#ifndef APM2_ZMQ_HOOKS_H
#define APM2_ZMQ_HOOKS_H

#include "common/platform/net/arrival.h"
#include <stdint.h>

#include "common/platform/os/explain.h"

/* Proves that the filters work with the libzmq of this process. After a success it returns at once.
 * It leaves no thread and no descriptor behind. ZMQ_UNSUPPORTED, NO_DESCRIPTORS. */
[[nodiscard]] enum apm_err zmq_hooks_check(struct error_detail *ret_detail);

/* A context whose TCP connections are filtered, and whose threads run already. The caller ends it
 * with zmq_ctx_term. It includes zmq_hooks_check, and has the same errors. */
#define ZMQ_HOOKS_THREADS_MAX 2u
[[nodiscard]] enum apm_err zmq_hooks_context_new(unsigned n_io_threads, void **ret_context,
                                                 struct error_detail *ret_detail);

/* For assertions: false for a context that plain zmq_ctx_new has made. */
bool zmq_hooks_hold_for(void *context);

/* Our contexts close a new connection at once if its descriptor lies beyond its user's share
 * (descriptors.h). Connections to this port are clients', and those to other ports validators'. */
void zmq_hooks_set_client_port(uint16_t port);
/* How often a connection was closed like this, or could not be accepted, since the last call. */
uint64_t zmq_hooks_take_unaccepted(void);

/* libzmq's threads accept connections and read unfinished messages without waking anybody. The
 * alarm tells of that, so that connection_guard need not poll while nothing happens. It rings for
 * each connection that a context of ours accepts, and after every ZMQ_HOOKS_ALARM_BYTES that they
 * read from the network. */
#define ZMQ_HOOKS_ALARM_BYTES (256u * 1024)
/* An eventfd, which stays open until the process ends. The caller reads it, and gives its guards a
 * turn after each read. -1: there is no alarm, and the guards poll. */
int zmq_hooks_open_alarm(void);
/* Grows with each ring, before the descriptor becomes readable. 0: no alarm is open. */
uint64_t zmq_hooks_n_alarms(void);
/* From the network, by all our contexts. */
uint64_t zmq_hooks_read_bytes(void);
/* What has come over this connection. libzmq shows only whole messages. */
struct arrival zmq_hooks_arrival(int fd);

#endif
