/*
 * flow - decides when a caller's waiting requests may go on. It does no I/O and reads no clock.
 *
 * A request first waits for its turn, which reserves a place and the memory for its whole body.
 * Only then is the body read, so partly read bodies never wait for one another. Small bodies have
 * their own queue and memory, so that a keep-alive does not wait behind megabytes.
 *
 * Memory is counted in separate accounts. No queue waits for an account that only a later request
 * could free, such as that of the waiters for a lock.
 */
#ifndef APM2_GATEWAY_FLOW_H
#define APM2_GATEWAY_FLOW_H

#include "common/pure/base/ids.h"

#define FLOW_SMALL_BYTES (16u * 1024u)
#define FLOW_NEVER UINT64_MAX

enum flow_queue {
    FLOW_LARGE, /* requests whose large body has not been read */
    FLOW_SMALL, /* all other new requests */
    FLOW_READY, /* whole requests whose handler has not run */
    FLOW_INPUT, /* streams whose next message waits for the rate */
    FLOW_QUEUES
};

enum flow_account {
    ACCOUNT_WAITING, /* input that has arrived before its turn */
    ACCOUNT_SMALL_BODIES,
    ACCOUNT_LARGE_BODIES,
    ACCOUNT_WORK,     /* the state of handlers, and unread small answers */
    ACCOUNT_LASTING,  /* the state of streams and of long waits */
    ACCOUNT_MESSAGES, /* unread small messages of streams */
    ACCOUNT_BULK,     /* unread large answers and messages */
    ACCOUNT_PARKED,   /* what waits for clients that have paused */
    FLOW_ACCOUNTS
};

/* The settings gateway_caller_requests, gateway_caller_rate and gateway_caller_memory. */
struct flow_limits {
    uint64_t n_requests, rate, n_bytes;
};

/* What one caller uses. It is all zero at first. */
struct flow {
    uint64_t n_requests;
    uint64_t n_bytes[FLOW_ACCOUNTS];
    uint64_t paid_ns;       /* the time at which the rate has paid for all requests so far */
    uint64_t large_turn_us; /* when a large request last had its turn */
};

/* An empty account takes any size. */
bool flow_fits(const struct flow *flow, const struct flow_limits *limits, enum flow_account account,
               uint64_t n_bytes);

/* When the first of a queue, with `size` bytes, may go on. FLOW_NEVER: others have to end first. */
uint64_t flow_due_us(const struct flow *flow, const struct flow_limits *limits,
                     enum flow_queue queue, uint64_t size);

/* Takes so many requests or KiB from the rate, but at most one second's worth. */
void flow_spend(struct flow *flow, const struct flow_limits *limits, uint64_t n, uint64_t now_us);

#endif
