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

#include <stdbool.h>

/* A context whose TCP connections are filtered; the caller ends it with zmq_ctx_term. NULL: out of
 * descriptors, or this libzmq does not import the functions that we replace. */
void *zmq_hooks_context_new(void);

bool zmq_hooks_hold_for(void *context);

#endif
