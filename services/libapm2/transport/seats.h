/*
 * seats - which validators a panel asks, over which links, and how long their replies take.
 *
 * Each validator has a seat. Bundles go to the first seat, which changes at a failover. Seats keep
 * their numbers until `generation` changes, so a failover disturbs no read and no watch. Only
 * seats_note_holder and functions with a const argument may be called outside the thread that uses
 * the connections.
 */
#ifndef APM2_SEATS_H
#define APM2_SEATS_H

#include "services/libapm2/base/seat_set.h"
#include "services/libapm2/transport/line.h"
#include "services/libapm2/transport/search.h"

/* The others of IO_WAIT_MAX connections are those of the seats' expresses. */
#define SEATS_LINKS_MAX (IO_WAIT_MAX - VALIDATORS_MAX)

struct seats {
    struct apm2_cluster *cluster;
    const struct apm2_key *key; /* nullptr: not signed in */
    bool trusts_first;          /* then there is one seat */

    uint64_t generation;
    uint64_t epoch;
    uint32_t n;
    uint32_t n_needed; /* to agree: f + 1 */
    uint32_t first;
    struct link *seated[VALIDATORS_MAX];
    struct link *links[SEATS_LINKS_MAX]; /* also to nodes without a seat */
    uint32_t n_links;

    uint64_t n_connects; /* grows when a link comes up */
    /* Of the slowest of the f + 1 fastest nodes, so that no liar can lengthen a time-out. */
    uint64_t allowance_ms, distance_ms;
    uint64_t maintain_ms;
    struct client_line line;
    uint64_t holder_until_ms; /* the client counts as one that keeps leases */

    uint64_t n_cards_taken; /* the cluster's, when the links were last compared with the cards */
    struct search search;
    uint64_t too_few_ms; /* since when too few validators answer; 0: enough do */
    bool is_outage;      /* that has lasted for longer than a restart or a move takes */
};

/* Makes the cluster's node of this index the first. Returns true if the seats are numbered anew. */
bool seats_turn_to(struct seats *seats, uint32_t node);
/* Closes all connections, because a node knows a connection by one key. Borrows the key. */
void seats_sign_in(struct seats *seats, const struct apm2_key *key);
void seats_release(struct seats *seats);
/* Observes the links. Call it after each wait, and at `maintain_ms`. No reply may be in use. */
void seats_maintain(struct seats *seats);
/* The client has a lease, or wants one, so clogged links get an express (link.h). */
void seats_note_holder(struct seats *seats);
/* An answer is overdue: see link_probe. A NAT forgets all connections at once. */
void seats_probe(const struct seats *seats);
/* Of the open connections; at most IO_WAIT_MAX. */
uint32_t seats_clients(const struct seats *seats, struct apm2_client **ret_clients);

uint64_t seats_all(const struct seats *seats);
uint64_t seats_where(const struct seats *seats, bool (*is_so)(const struct link *link));
/* Adds candidates to `chosen`, from the first seat on, until it has `n`. */
uint64_t seats_fill(const struct seats *seats, uint64_t chosen, uint64_t candidates, uint32_t n);
/* 2f + 1 seats, so that f may be silent or lie. Nodes that cannot be reached come last. */
uint64_t seats_usual(const struct seats *seats);
/* These seats were asked for a read, and were late or differed. That proves no fault, but later
 * reads prefer all others, so that a faulty node does not cost each of them a retry. */
void seats_demote(const struct seats *seats, uint64_t which);
/* The `n` candidates that a read should rely on. Nodes that have lied come last, after those that
 * cannot be reached or were outpaced. Among equals, the one whose demotion is longest ago comes
 * first, and then a much nearer one. */
uint64_t seats_best(const struct seats *seats, uint64_t candidates, uint32_t n);
/* The first seat, unless another is connected while the first is much farther away or has not even
 * taken the connection. Then the next seat that is about as near as the nearest. */
uint32_t seats_near(const struct seats *seats);
/* nullptr: the cluster's node of this index has no link. */
const struct link *seats_link_of(const struct seats *seats, uint32_t node);
uint64_t seat_allowance_ms(const struct seats *seats, uint32_t seat);

/* The seat's node has contradicted the others: see apm2_cluster_doubts. */
void seats_doubt(const struct seats *seats, uint32_t seat);
uint64_t seats_doubted(const struct seats *seats);

/* " (n1, n2: connection refused)", or an empty text if nothing is wrong. */
void seats_describe(const struct seats *seats, char *ret_text, size_t capacity);
/* Fails with this text, followed by what was observed of each node that is in trouble. */
void seats_fail(const struct seats *seats, enum apm_err err, const char *text,
                struct apm2_error_detail *ret_detail);
/* The validators that do not answer during an outage, and what the user can do. */
void seats_explain_outage(const struct seats *seats, struct apm2_error_detail *ret_detail);
/* Why nothing could be sent. */
void seats_explain_unsent(const struct seats *seats, struct apm2_error_detail *ret_detail);

#endif
