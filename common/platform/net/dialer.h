/*
 * dialer - keeps a connecting ZeroMQ socket pointed at a host that may have a name.
 *
 * libzmq looks names up itself, at every attempt to connect, on the one thread that also
 * moves all other connections' bytes: one name that nobody answers for silences them all.
 * So libzmq is only ever given numbers. A name is looked up beside it (name_lookup), and
 * again every DIALER_AGAIN_MS while the socket has no connection: a changed record is
 * followed, and of several addresses the next is tried. The last address known stays in
 * use while the name is not answered.
 */
#ifndef APM2_DIALER_H
#define APM2_DIALER_H

#include "common/platform/net/bus_socket.h"
#include "common/platform/net/name_lookup.h"

#define DIALER_AGAIN_MS 3000u /* as long as a handshake may take */

struct dialer {
    void *socket; /* borrowed; with ZMQ_IMMEDIATE, so that it takes frames only when connected */
    const char *host;
    uint16_t port;
    char number[INET6_ADDRSTRLEN]; /* connected, or connecting, to this one; "": to none yet */
    struct name_lookup *lookup;
    uint64_t due_ms;    /* when the next look is due; CLOCK_NEVER: the host is a number */
    uint64_t resume_ms; /* the end of a pause; 0: none */
};

/* Borrows socket and host until dialer_release. False: no such address. */
bool dialer_start(struct dialer *dialer, void *socket, const char *host, uint16_t port);
/* Never blocks. Once a second or more often. */
void dialer_turn(struct dialer *dialer, uint64_t now_ms);
/* Connects anew if there is no connection. libzmq tries again for ever where nobody answers, but
 * gives up where it was refused. Only when nothing is queued: that would be lost. False: there is a
 * connection, or no address yet. */
bool dialer_retry(struct dialer *dialer);
/* Stops connecting to the present address until a turn at or after `until_ms`. */
void dialer_pause(struct dialer *dialer, uint64_t until_ms);
/* Also false while the queue for sending is full. */
bool dialer_is_connected(const struct dialer *dialer);
/* Before the socket is closed. */
void dialer_release(struct dialer *dialer);

#endif
