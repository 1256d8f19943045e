/*
 * connection_rank - which of a socket's connections has the least reason to stay.
 *
 * In this order: a connection that sent something faulty; one that sent no message within a
 * second; one that has sent nothing good yet. Among equals, the key with the most connections
 * loses one, then the address with the most; of its connections the oldest. Good standing counts
 * for nothing while nearly all have it. For connection_guard only.
 */
#ifndef APM2_CONNECTION_RANK_H
#define APM2_CONNECTION_RANK_H

#include <sys/socket.h>

#include "common/platform/net/connection_guard.h"

struct end {
    struct sockaddr_storage address;
    socklen_t size;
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
    uint64_t heard_bytes; /* of the messages that were taken since the last check */
    struct end peer;
};

/* Of GUARD_CONNECTIONS_MAX places, of which at least one is taken. */
struct connection *connection_least_entitled(struct connection *connections, uint64_t now_ms);

#endif
