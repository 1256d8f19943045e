/*
 * descriptors - the process's limit on open files, and who may use how much of it.
 *
 * The kernel gives out the lowest free descriptor. So a connection that is closed as soon as its
 * descriptor reaches a ceiling can never occupy those above it, however fast connections arrive.
 * Each kind of connection has its own ceiling. What lies above the highest is left to the service
 * itself: its files, its database, and the connections that it opens.
 */
#ifndef APM2_DESCRIPTORS_H
#define APM2_DESCRIPTORS_H

#include <poll.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/pure/base/err.h"

/* No service starts with a lower limit. */
#define DESCRIPTORS_LIMIT_MIN 256u
#define DESCRIPTORS_ADVICE                                                                         \
    "raise the limit on open files: LimitNOFILE in systemd, ulimit -n in a shell, nofile in "      \
    "a container"

/* Opens `n` and closes them again. Another thread may take them afterwards. */
bool descriptors_are_free(unsigned n);

/* The limit in force, which somebody may change while the process runs. */
uint64_t descriptors_limit(void);
/* Up to the hard limit. */
void descriptors_raise_limit(void);
/* For the start of a service. NO_DESCRIPTORS, which it logs: the limit is below the minimum. */
[[nodiscard]] enum apm_err descriptors_check_limit(void);

enum descriptor_user {
    DESCRIPTORS_OF_CLIENTS,
    DESCRIPTORS_OF_HOST, /* operators, local clients and the node's other services */
    DESCRIPTORS_OF_VALIDATORS,
};

/* The lowest descriptor that an accepted connection of this user must not keep. */
uint64_t descriptors_ceiling(uint64_t limit, enum descriptor_user user);

/* Does this errno of accept mean that a resource has run out? The listener then stays readable. */
bool descriptors_have_run_out(int error);
/* As accept4. In a shortage it sleeps for a few milliseconds before it fails, so that a caller that
 * polls the listener does not spin. */
int descriptors_accept(int listener, struct sockaddr *address, socklen_t *size, int flags);
/* As poll, which fails for more descriptors than the limit if that was lowered from outside. Then
 * this may return 0 before the timeout. */
int descriptors_poll(struct pollfd *fds, nfds_t n, int timeout_ms);

#endif
