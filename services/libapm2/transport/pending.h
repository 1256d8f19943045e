/*
 * pending - the state of a request that a panel has sent, until enough peers agree on the reply.
 *
 * panel.c sends the requests and records the replies here, and panel.h describes the states.
 */
#ifndef APM2_PENDING_H
#define APM2_PENDING_H

#include "common/platform/os/hash_table.h"
#include "common/platform/os/timer_heap.h"
#include "common/pure/base/list.h"
#include "services/libapm2/transport/agreement.h"
#include "services/libapm2/transport/large_copy.h"
#include "services/libapm2/transport/peer_table.h"

/* Says when a permanent refusal of a bundle is passed to the caller. */
enum refusal_rule {
    REFUSAL_CONFIRMED, /* f + 1 validators have refused */
    /* The first peer has refused. */
    REFUSAL_OF_FIRST,
};

/* What one peer was sent, and what it has replied. */
struct pending_peer {
    uint64_t ask_ms;    /* when to ask it; CLOCK_NEVER: it is not to be asked */
    uint64_t sent_ms;   /* when it got a copy that has no result yet; 0: it has none */
    uint32_t n_repeats; /* repeated copies, and attempts after BUSY */
    uint32_t n_owed;    /* answers to a query that are still outstanding */
    struct hash refusal;
    uint32_t cause; /* of that refusal; see opinion_of_cause */
};

struct pending {
    struct hash_link request; /* its key is the request's number */
    struct list_link link;
    struct heap_timer timer;
    uint64_t age_rank; /* a newer request has a higher one */
    /* nullptr: it is a query, whose answers go straight to the caller. */
    struct apm2_bundle *bundle;
    uint64_t signed_ms; /* as in struct panel_request */
    enum refusal_rule refusal_rule;
    bool is_urgent;
    uint64_t began_ms;

    uint32_t first; /* the peer that was first when the caller last sent the request */
    /* These are sets of peers. */
    uint64_t acceptors, refusers;
    uint64_t sent_early;   /* they got it before it was spread, and have not replied */
    uint64_t sent_id_only; /* those of them that got only its id */
    bool is_spread;        /* other peers than the first are being asked */
    uint64_t spread_ms;    /* when to spread it if the first peer sends no outcome */
    uint64_t round_ms;     /* when to ask all peers again; CLOCK_NEVER until it is spread */
    uint32_t n_rounds;
    struct large_copy copy;
    uint64_t watch_ms; /* when to check that copy again */

    uint32_t n_peers;
    struct opinion *opinions; /* by peer */
    struct pending_peer peers[];
};

/* A zeroed table is empty. */
struct pending_table {
    struct list all;
    struct hash_table by_request;
    struct timer_heap timers;
    uint64_t last_rank;
};

/* Returns nullptr if there is no such request. */
struct pending *pending_find(const struct pending_table *table, uint64_t request);
struct pending *pending_add(struct pending_table *table, uint32_t n_peers, uint64_t request);
/* Frees the request, which may be nullptr. */
void pending_end(struct pending_table *table, struct pending *pending);
void pending_end_all(struct pending_table *table);

/* Marks these peers to be asked at `at_ms`, unless they are due earlier. */
void pending_ask(struct pending *pending, uint64_t peers, uint64_t at_ms);
/* Call it after changing any of the request's times. */
void pending_schedule(struct pending_table *table, struct pending *pending);
/* Returns a request that is due, or nullptr. The caller has to schedule it again. */
struct pending *pending_take_due(struct pending_table *table, uint64_t now_ms);

/* True if enough peers have refused the bundle for this peer's refusal to go to the caller.
 * `n_needed` is f + 1. */
bool pending_refusal_is_final(const struct pending *pending, uint32_t peer, uint32_t n_needed);

#endif
