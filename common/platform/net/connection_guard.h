/*
 * connection_guard - limits a socket's connections, and the bytes that wait on them.
 *
 * libzmq limits the size of a message. It limits neither the number of connections nor what they
 * hold together, and it aborts when descriptors run out. The guard learns of connections from the
 * socket's monitor, and asks the kernel how much each has received since the last message that was
 * taken from it, and how much of what it was given has arrived. A connection beyond the limits is
 * shut down; only its other end notices.
 *
 * When all places are taken, a newcomer gets the place of the connection with the least reason
 * to stay (connection_rank.h). Used by the socket's thread only.
 */
#ifndef APM2_CONNECTION_GUARD_H
#define APM2_CONNECTION_GUARD_H

#include <stdint.h>

#include <zmq.h>

#define GUARD_CONNECTIONS_MAX 10240u
/* A higher one is shut unseen: descriptors are given out from below. */
#define GUARD_DESCRIPTOR_MAX 32768u
#define GUARD_NOBODY UINT32_MAX
/* When good standing is scarce, an owner may have this many connections more than another. */
#define GUARD_OWNER_LEAD_MAX 32u
/* Of messages that have no end yet: two of the largest. */
#define GUARD_UNFINISHED_BYTES_MAX (10u * 1024 * 1024)

struct guard_bounds {
    uint16_t port;                /* the socket's own */
    uint32_t connections;         /* at most GUARD_CONNECTIONS_MAX */
    uint32_t newcomers;           /* places beside those in good standing, even above that number */
    uint32_t of_one_owner;        /* 0: not counted */
    uint64_t untaken_bytes;       /* in all; 0: no bytes are counted */
    uint64_t unread_bytes;        /* in all, of those that guard_given reports */
    uint32_t connection_bytes;    /* each connection lowers both limits by this much */
    bool is_unfinished_per_owner; /* otherwise GUARD_UNFINISHED_BYTES_MAX is for all together */
};

struct connection_guard;

/* nullptr: no monitor, out of descriptors. Before the socket is bound. *is_used is set whenever the
 * guard looks at the socket (loop_add_socket). */
struct connection_guard *guard_new(void *context, void *router, bool *is_used,
                                   const struct guard_bounds *bounds);
/* Connections beyond a lower limit stay until newcomers need their places. */
void guard_set_bounds(struct connection_guard *guard, const struct guard_bounds *bounds);
/* Before the socket is closed. */
void guard_destroy(struct connection_guard **guard);

/* A whole message was taken; it is one of its parts, its sender the owner or GUARD_NOBODY.
 * Returns a ticket by which the connection can be judged later, 0 if it is gone. */
uint64_t guard_taken(struct connection_guard *guard, zmq_msg_t *part, uint32_t owner);

/* libzmq took a message of this size for the connection. Any connection may be cut off now. */
void guard_given(struct connection_guard *guard, uint64_t ticket, size_t size);
/* What it had yet to read at the last check. The guard checks again after each MiB given. */
uint64_t guard_unread_bytes(struct connection_guard *guard, uint64_t ticket);

/* Nothing whole waits to be taken any more. */
void guard_drained(struct connection_guard *guard);
/* Messages of connections that have ended may still wait in the socket. They count for nobody, so
 * they have to be taken quickly. */
bool guard_has_backlog(const struct connection_guard *guard);

/* What it sent was good, and signed or sealed by `owner`; or it was faulty, which stays. Of
 * connections that are gone nothing is noted. */
void guard_praise(struct connection_guard *guard, uint64_t ticket, uint32_t owner);
/* As guard_praise, while fewer than `good_max` connections are in good standing. After that, it
 * takes the standing of an owner that has many more than this one, or returns false. */
bool guard_admit(struct connection_guard *guard, uint64_t ticket, uint32_t owner,
                 uint32_t good_max);
/* How many connections are in good standing. */
uint32_t guard_count_good(const struct connection_guard *guard);
void guard_blame(struct connection_guard *guard, uint64_t ticket);
bool guard_is_good(struct connection_guard *guard, uint64_t ticket);
bool guard_is_faulty(struct connection_guard *guard, uint64_t ticket);

struct guard_arrivals {
    uint64_t new_bytes; /* since the last call */
    uint64_t untaken_bytes;
};
/* Asks the kernel, and adds what the connections of each owner below `n` have received. */
void guard_tell_arrivals(struct connection_guard *guard, struct guard_arrivals *by_owner,
                         uint32_t n);

/* Returns how many connections were cut off. */
uint32_t guard_turn(struct connection_guard *guard, uint64_t now_ms);
/* When the next turn is due; sooner during a flood. CLOCK_NEVER while next to nothing waits and
 * the alarm of zmq_hooks.h watches: a turn after each alarm and one a second are then enough. */
uint64_t guard_deadline_ms(const struct connection_guard *guard);

#endif
