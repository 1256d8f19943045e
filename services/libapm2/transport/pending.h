/*
 * pending - the state of a request that a panel has sent, until enough peers agree on the reply.
 *
 * panel.c sends the requests and records the replies here. A bundle first goes to one peer. It is
 * *spread* to 2f more when a reply needs confirming or that peer is silent, and after that all
 * peers are asked in *rounds*. panel.h has the details.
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
    /* as soon as the first peer has refused, without confirmation */
    REFUSAL_OF_FIRST,
};

/* What one peer was sent, and what it has replied. */
struct pending_peer {
    uint64_t ask_ms; /* when to ask it; CLOCK_NEVER: it is not to be asked */
    /* When it was last sent the bundle; 0: never, or it has sent a result since. */
    uint64_t sent_ms;
    uint32_t n_repeats;  /* repeated copies, and attempts after BUSY */
    uint32_t n_owed;     /* answers to a query that are still outstanding */
    struct hash refusal; /* of its last permanent refusal, with the exact text */
    uint32_t cause;      /* a number for that refusal's error name, regardless of the text */
};

struct pending {
    struct hash_link request; /* its key is the request's number */
    struct list_link link;
    struct heap_timer timer;
    uint64_t age_rank; /* a newer request has a higher one */
    /* nullptr: it is a query, whose answers go straight to the caller. */
    struct apm2_bundle *bundle;
    uint64_t signed_ms; /* when the bundle was first signed; 0: not known */
    enum refusal_rule refusal_rule;
    bool is_urgent;
    uint64_t began_ms; /* when the bundle was first sent */

    uint32_t first; /* the peer to which the caller last sent it; a failover changes that */
    /* The next four are sets of peers. `acceptors` have sent an acceptance, and `refusers` a
     * permanent refusal. A peer can be in both. */
    uint64_t acceptors, refusers;
    uint64_t sent_early;    /* other peers that were asked before the spread, and owe a result */
    uint64_t sent_id_only;  /* the peers that were asked early with only the bundle's id */
    bool is_spread;         /* other peers than the first are being asked */
    uint64_t spread_ms;     /* when to spread it if the first peer sends no outcome */
    uint64_t round_ms;      /* when to ask all peers again; CLOCK_NEVER until it is spread */
    uint32_t n_rounds;      /* how many rounds have begun */
    struct large_copy copy; /* the transmission of a large bundle that others have to wait for */
    uint64_t watch_ms;      /* when to check the progress of `copy` again; CLOCK_NEVER: no need */

    uint32_t n_peers;
    struct opinion *opinions; /* each peer's outcome, if it has sent one */
    struct pending_peer peers[];
};

/* A zeroed table is empty. */
struct pending_table {
    struct list all;
    struct hash_table by_request;
    struct timer_heap timers;
    uint64_t last_rank; /* the `age_rank` of the newest request */
};

/* Returns nullptr if there is no such request. */
struct pending *pending_find(const struct pending_table *table, uint64_t request);
struct pending *pending_add(struct pending_table *table, uint32_t n_peers, uint64_t request);
/* Frees the request, which may be nullptr. */
void pending_end(struct pending_table *table, struct pending *pending);
void pending_end_all(struct pending_table *table);

/* Marks these peers to be asked at `at_ms`, unless they are due earlier. */
void pending_ask(struct pending *pending, uint64_t peers, uint64_t at_ms);
/* Sets the request's timer to the earliest of its times. Call it after changing any of them. */
void pending_schedule(struct pending_table *table, struct pending *pending);
/* Returns a request that is due, or nullptr. The caller has to schedule it again. */
struct pending *pending_take_due(struct pending_table *table, uint64_t now_ms);

/* True if enough peers have refused the bundle for this peer's refusal to go to the caller.
 * `n_needed` is f + 1. */
bool pending_refusal_is_final(const struct pending *pending, uint32_t peer, uint32_t n_needed);

#endif
