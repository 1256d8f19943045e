/*
 * connection_rank - which of a socket's connections has the least reason to stay.
 *
 * In this order: a connection that sent something faulty; one that sent no message within a
 * second; one that has sent nothing good yet. Among equals, the key with the most connections
 * loses one, then the address with the most; of its connections the oldest.
 *
 * If even that one is less than a second old, the older half is spared. Otherwise a crowd of
 * newcomers would cut off each other's handshakes and reconnect, and none would get an answer.
 *
 * When too many bytes wait, other reasons count: see below. For connection_guard only.
 */
#ifndef APM2_CONNECTION_RANK_H
#define APM2_CONNECTION_RANK_H

#include <sys/socket.h>

#include "common/platform/net/connection_guard.h"

struct end {
    struct sockaddr_storage address;
    socklen_t size;
};

/* Since a connection began, as the kernel counts. */
struct traffic {
    uint64_t received_bytes;  /* whether libzmq has read them or not */
    uint64_t delivered_bytes; /* acknowledged by the other end */
};

enum standing { STANDING_OPEN, STANDING_FAULTY, STANDING_GOOD };

struct connection {
    int fd;          /* libzmq's; 0: free. Descriptor 0 is never a client's. */
    uint64_t number; /* in the order they came */
    uint64_t accepted_ms;
    bool was_heard; /* a message was taken, ever */
    enum standing standing;
    uint32_t owner;       /* whose message it was */
    uint64_t taken_bytes; /* of all it received, what is not held against it */
    uint64_t untaken_bytes;
    uint64_t told_bytes; /* of all it received, what guard_tell_arrivals has reported */
    uint64_t held_bytes; /* of those, in libzmq when the round began; 0 once a message is taken */
    uint64_t unfinished_bytes; /* still incomplete after every connection had a turn */
    uint64_t heard_bytes;      /* of the messages that were taken since the last check */
    uint64_t heard_ms;         /* when bytes came last, or next to nothing was untaken */
    uint64_t given_bytes;      /* all that libzmq was given for it */
    uint64_t unread_bytes;     /* of those, in libzmq or in the kernel */
    uint64_t read_all_ms;      /* when it last had next to nothing to read */
    struct end peer;
};

/* Of the first n places, of which at least one is taken. */
struct connection *connection_least_entitled(struct connection *connections, uint32_t n,
                                             uint64_t now_ms);

/* True: another connection of this owner may have good standing, as guard_admit describes. */
bool connection_free_standing(struct connection *connections, uint32_t n, uint32_t owner,
                              uint32_t good_max);

enum waiting { WAITING_UNTAKEN, WAITING_UNFINISHED, WAITING_UNREAD };

struct waiting_limit {
    enum waiting what;
    uint64_t bytes;
    bool is_per_owner; /* otherwise for all together */
};

/* Which of the first n places has to go next; nullptr: the limit is kept. An address that holds
 * more than half of the limit loses first. Next is the connection with the oldest unread answer, or
 * the one whose message has stood still longest, if for over a second. Otherwise the address that
 * holds the most loses its largest. By size alone, many small holders could stop every large
 * message of others.
 *
 * A connection has no owner until its first message, so it may be anybody's. A limit per owner is
 * therefore for the owner that holds the most together with all who have none, and the larger of
 * these two loses. */
struct connection *connection_over_limit(struct connection *connections, uint32_t n,
                                         const struct waiting_limit *limit, uint64_t now_ms);

/* Sets untaken_bytes and unread_bytes, and since when they wait. */
void connection_count(struct connection *connection, const struct traffic *traffic,
                      uint64_t now_ms);
/* In a round each connection had the chance to hand over a message. If it did not, what libzmq held
 * for it all that time is no whole message. queued_bytes: untaken, but still in the kernel. */
void connection_end_round(struct connection *connection, uint64_t queued_bytes);

#endif
