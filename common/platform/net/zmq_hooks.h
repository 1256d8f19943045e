/*
 * zmq_hooks - functions that libzmq calls in place of libc's and libsodium's.
 *
 * libzmq 4.3.4 accepts much that we never send, has no option to refuse it, and aborts or leaks on
 * some of it (ARCHITECTURE.md). These functions make such a connection fail like any other that is
 * broken. They hold for every TCP connection of libzmq in the process, so libapm2 does not export
 * those that would restrict a program's own sockets.
 */
#ifndef APM2_ZMQ_HOOKS_H
#define APM2_ZMQ_HOOKS_H

#include <stdbool.h>

/* Whether libzmq and libc's recv were found. Calling it also links the hooks into the program. */
bool zmq_hooks_are_ready(void);

#endif
