/*
 * zmq_hooks - functions that libzmq calls in place of libc's and libsodium's.
 *
 * libzmq 4.3.4 accepts much that we never send, has no option to refuse it, and aborts or leaks on
 * some of it (ARCHITECTURE.md). These functions make such a connection fail like any other that is
 * broken. They restrict only the contexts that are made here: a program that uses libapm2 may have
 * sockets of its own.
 */
#ifndef APM2_ZMQ_HOOKS_H
#define APM2_ZMQ_HOOKS_H

#include <stdbool.h>

/* A context whose TCP connections are filtered; the caller ends it with zmq_ctx_term. NULL: out of
 * descriptors, or this libzmq does not import the functions that we replace. */
void *zmq_hooks_context_new(void);

bool zmq_hooks_hold_for(void *context);

#endif
