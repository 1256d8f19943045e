/*
 * fanout - the loop that asks validators one by one, times out, backs off and asks again.
 *
 * Its user says which peers to ask and when, and judges their replies. Reads, watches, proofs,
 * places in queues and the chain's height all use it, each with its own rule for agreement. A
 * fanout is part of its owner's task, whose step calls fanout_collect, decides, and calls
 * fanout_send.
 */
#ifndef APM2_FANOUT_H
#define APM2_FANOUT_H

#include "services/libapm2/engine/request.h"

struct fanout;

struct fanout_query {
    const char *verb;
    char *args;       /* the fanout frees it; nullptr: none */
    uint64_t hold_ms; /* for so long the node may wait for news before it answers */
    /* Sent in place of `args`, and borrowed while the query is under way. nullptr: none. */
    const struct typed_read *read;
};

enum fanout_verdict {
    FANOUT_HEARD,
    FANOUT_RETRY, /* after a pause that grows */
};

struct fanout_rules {
    /* How long a node on a fast network may take, beyond `hold_ms`. */
    uint64_t patience_ms;
    /* The peers are numbered anew, and none is being asked. Also called at the beginning. */
    void (*reset)(struct fanout *fanout, uint64_t now_ms);
    struct fanout_query (*query)(struct fanout *fanout, uint32_t peer);
    /* An answer or a refusal. To keep the request, set the pointer to nullptr. */
    enum fanout_verdict (*hear)(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t now_ms);
};

struct fanout_peer {
    struct request *request; /* under way */
    uint64_t ask_ms;         /* CLOCK_NEVER: it is not to be asked */
    uint64_t asked_ms, hold_ms;
    uint32_t n_failures;
    uint64_t excused_until_ms; /* it is late, but its answer may be arriving */
};

/* The user sets the first three members, and zeroes the rest. */
struct fanout {
    struct task *owner;
    const struct fanout_rules *rules;
    bool is_urgent;     /* a lease depends on it */
    struct span report; /* `query` may set it: a signed report to send in place of the query */

    struct task_link on_peers;
    uint64_t generation;
    uint32_t n_peers, n_needed;
    struct fanout_peer *peers;
    /* Sets of peers. */
    uint64_t called;  /* at least once */
    uint64_t reached; /* a query has left for it */
    uint64_t unsent;  /* its query waits for a connection */
    uint64_t silent;  /* its last query has timed out */
    uint64_t failing; /* it is late, was told to retry, or cannot be connected to */
};

/* Takes in replies and time-outs. */
void fanout_collect(struct fanout *fanout, uint64_t now_ms);
/* Asks these peers then, except those that are being asked or have a time already. */
void fanout_call(struct fanout *fanout, uint64_t peers, uint64_t at_ms);
/* Asks those of these peers at once that were never called. */
void fanout_widen(struct fanout *fanout, uint64_t peers);
/* Drops their queries and their times. */
void fanout_cancel(struct fanout *fanout, uint64_t peers);
/* As if `hear` had returned FANOUT_RETRY. */
void fanout_retry(struct fanout *fanout, uint32_t peer, uint64_t now_ms);
/* Sends what is due, and sets the owner's next time. */
void fanout_send(struct fanout *fanout, uint64_t now_ms);
/* It may be used again afterwards. */
void fanout_release(struct fanout *fanout);

/* The peers whose query or answer seems to be crossing a narrow line (link_may_carry_answer). */
uint64_t fanout_travelling(const struct fanout *fanout);
/* False: fanout_collect is about to reset it. */
bool fanout_is_current(const struct fanout *fanout);
/* Consumes `args`, which holds only valid text. */
struct fanout_query fanout_query_of(const char *verb, json_t *args);

#endif
