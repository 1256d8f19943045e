/*
 * recheck - requests that the node would refuse for lack of a right, until it is current.
 *
 * A node that lags does not know a key, a right or a namespace that was created a moment ago. So it
 * holds such a request, asks a quorum as for a linearizable read, and then handles the request
 * again. All that wait share one round, and rounds begin at most every RECHECK_PACE_MS, because
 * anybody can send such requests. This is only the queue: it does no I/O and reads no clock.
 */
#ifndef APM2_RECHECK_H
#define APM2_RECHECK_H

#include "services/consensus/clients/waiters.h"
#include "services/consensus/mempool/body.h"

#define RECHECK_PACE_MS 20u
/* After 2 s, the command takes a node that has not answered for one that is down. */
#define RECHECK_PATIENCE_MS 1500u
/* A connection may use as much of these as it leaves free. */
#define RECHECK_REQUESTS_MAX 1024u
#define RECHECK_BYTES_MAX (16u * MIB)

struct held_request {
    struct client_ref client;
    struct key origin;
    struct body *frame;
    uint64_t round; /* 0: it has not joined one yet */
    uint64_t since_ms;
};

/* All zero, it is empty. */
struct recheck {
    uint32_t first, n;
    uint64_t joined_ms;
    struct held_request held[RECHECK_REQUESTS_MAX];
};

/* Takes over the request's frame. False: there is no room, and the frame is released. */
bool recheck_hold(struct recheck *recheck, struct held_request *request);

/* Is it time for a round? recheck_join then gives it to all requests that have none. */
bool recheck_needs_round(const struct recheck *recheck, uint64_t now_ms);
void recheck_join(struct recheck *recheck, uint64_t round, uint64_t now_ms);

/* Takes the oldest request, if the round `done` covers it or its time is over. Its client's
 * `currency` says which. The caller releases the frame. */
bool recheck_take(struct recheck *recheck, uint64_t done, uint64_t now_ms,
                  struct held_request *ret_request);

uint64_t recheck_deadline_ms(const struct recheck *recheck, uint64_t done);
void recheck_release(struct recheck *recheck);

#endif
