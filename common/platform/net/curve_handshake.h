/*
 * curve_handshake - the client's side of ZeroMQ's CURVE handshake (RFC 23 and 26), as bytes.
 *
 * Only probes use it. libzmq reports a web server, a node with another key and a proxy without a
 * backend as one and the same failure, and a probe has to tell them apart.
 */
#ifndef APM2_CURVE_HANDSHAKE_H
#define APM2_CURVE_HANDSHAKE_H

#include "common/platform/keys/keyfile.h"
#include "common/pure/health/port_cause.h"

/* Of anything that either side says. */
#define CURVE_HANDSHAKE_BYTES_MAX 320u

struct curve_handshake {
    enum port_step step;
    struct curve_key server;
    const struct curve_pair
        *own; /* borrowed; nullptr: it ends when the server has proved its key */
    struct curve_pair transient;
    struct curve_key server_transient;
    uint8_t out[CURVE_HANDSHAKE_BYTES_MAX]; /* to be sent next */
    size_t out_size;
};

enum curve_progress {
    CURVE_INCOMPLETE, /* the answer to this step needs more bytes */
    CURVE_ADVANCED,   /* send `out`, and collect the next answer */
    CURVE_DONE,
    CURVE_DENIED,
    CURVE_NONSENSE,
};

/* Leaves our greeting in `out`. */
void curve_handshake_start(struct curve_handshake *handshake, const struct curve_key *server,
                           const struct curve_pair *own);
/* `answer` is everything that the server has sent in the present step. */
enum curve_progress curve_handshake_take(struct curve_handshake *handshake, struct span answer);

#endif
