/*
 * pending - a request that a panel has sent, until enough of its nodes agree about it.
 */
#ifndef APM2_PENDING_H
#define APM2_PENDING_H

#include "common/platform/os/hash_table.h"
#include "common/platform/os/timer_heap.h"
#include "common/pure/base/list.h"
#include "services/libapm2/transport/agreement.h"
#include "services/libapm2/transport/large_copy.h"
#include "services/libapm2/transport/peer_table.h"

/* When a lasting refusal of a bundle counts. */
enum refusal_rule {
    REFUSAL_CONFIRMED, /* f + 1 validators have refused */
    REFUSAL_OF_FIRST,
};

/* What one peer was sent, and has said. */
struct pending_peer {
    uint64_t ask_ms;    /* CLOCK_NEVER: it is not to be asked */
    uint64_t sent_ms;   /* of a copy that it still has to settle; 0: it has none */
    uint32_t n_repeats; /* of such copies, or after it was busy */
    uint32_t n_owed;    /* answers to a query */
    struct hash refusal;
    uint32_t cause; /* of that refusal, without its wording */
};

struct pending {
    struct hash_link request; /* its key is the request's number */
    struct list_link link;
    struct heap_timer timer;
    uint64_t age_rank;          /* a newer request has a higher one */
    struct apm2_bundle *bundle; /* nullptr: a query, which one node's answer settles */
    uint64_t signed_ms;         /* as in struct panel_request */
    enum refusal_rule refusal_rule;
    bool is_urgent;
    uint64_t began_ms;

    uint32_t first; /* the peer that was the first when the caller last sent it */
    uint64_t acceptors, refusers;
    uint64_t sent_early;   /* the peers that got it early, and have not answered */
    uint64_t sent_id_only; /* those of them that got only its id */
    bool is_spread;        /* other peers than the first are asked */
    uint64_t spread_ms;    /* when they are, if the first has accepted it and tells no outcome */
    uint64_t round_ms;     /* when all are asked again; CLOCK_NEVER until it is spread */
    uint32_t n_rounds;
    struct large_copy copy;
    uint64_t watch_ms; /* when to look at that copy again */

    uint32_t n_peers;
    struct opinion *opinions; /* by peer */
    struct pending_peer peers[];
};

/* Zeroed: it is empty. */
struct pending_table {
    struct list all;
    struct hash_table by_request;
    struct timer_heap timers;
    uint64_t last_rank;
};

/* nullptr: there is none. */
struct pending *pending_find(const struct pending_table *table, uint64_t request);
struct pending *pending_add(struct pending_table *table, uint32_t n_peers, uint64_t request);
/* nullptr is fine. */
void pending_end(struct pending_table *table, struct pending *pending);
void pending_end_all(struct pending_table *table);

/* Has these peers asked by then. */
void pending_ask(struct pending *pending, uint64_t peers, uint64_t at_ms);
/* After one of its times has changed. */
void pending_schedule(struct pending_table *table, struct pending *pending);
/* One whose time has come; schedule it again. nullptr: there is none. */
struct pending *pending_take_due(struct pending_table *table, uint64_t now_ms);

#endif
