/*
 * peer_table - which validators a panel asks, over which links, and how long their replies take.
 *
 * Each validator has a peer. Bundles go to the first peer, which changes at a failover. Peers keep
 * their numbers until `generation` changes, so a failover disturbs no read and no watch. Only
 * peer_table_note_lease_use and functions with a const argument may be called outside the thread
 * that uses the connections.
 */
#ifndef APM2_PEER_TABLE_H
#define APM2_PEER_TABLE_H

#include "services/libapm2/base/peer_set.h"
#include "services/libapm2/transport/line.h"
#include "services/libapm2/transport/search.h"

/* The others of IO_WAIT_MAX connections are those of the peers' expresses. */
#define PEER_TABLE_LINKS_MAX (IO_WAIT_MAX - VALIDATORS_MAX)

struct peer_table {
    struct apm2_cluster *cluster;
    const struct apm2_key *key; /* nullptr: not signed in */
    bool trusts_first;          /* then there is one peer */

    uint64_t generation;
    uint64_t epoch;
    uint32_t n;
    uint32_t n_needed; /* to agree: f + 1 */
    uint32_t first;
    struct link *by_peer[VALIDATORS_MAX];
    struct link *links[PEER_TABLE_LINKS_MAX]; /* also to nodes without a peer */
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

/* Makes the cluster's node of this index the first. Returns true if the peers are numbered anew. */
bool peer_table_set_first(struct peer_table *peers, uint32_t node);
/* Closes all connections, because a node knows a connection by one key. Borrows the key. */
void peer_table_sign_in(struct peer_table *peers, const struct apm2_key *key);
void peer_table_release(struct peer_table *peers);
/* Observes the links. Call it after each wait, and at `maintain_ms`. No reply may be in use. */
void peer_table_maintain(struct peer_table *peers);
/* The client has a lease, or wants one, so clogged links get an urgent_client (link.h). */
void peer_table_note_lease_use(struct peer_table *peers);
/* An answer is overdue: see link_probe. A NAT forgets all connections at once. */
void peer_table_probe(const struct peer_table *peers);
/* Of the open connections; at most IO_WAIT_MAX. */
uint32_t peer_table_clients(const struct peer_table *peers, struct apm2_client **ret_clients);

uint64_t peer_table_all(const struct peer_table *peers);
uint64_t peer_table_where(const struct peer_table *peers, bool (*is_so)(const struct link *link));
/* Adds candidates to `chosen`, from the first peer on, until it has `n`. */
uint64_t peer_table_fill(const struct peer_table *peers, uint64_t chosen, uint64_t candidates,
                         uint32_t n);
/* 2f + 1 peers, so that f may be silent or lie. Nodes that cannot be reached come last. */
uint64_t peer_table_usual(const struct peer_table *peers);
/* These peers were asked for a read, and were late or differed. That proves no fault, but later
 * reads prefer all others, so that a faulty node does not cost each of them a retry. */
void peer_table_demote(const struct peer_table *peers, uint64_t which);
/* The `n` candidates that a read should rely on. Nodes that have lied come last, after those that
 * cannot be reached or were outpaced. Among equals, the one whose demotion is longest ago comes
 * first, and then a much nearer one. */
uint64_t peer_table_best(const struct peer_table *peers, uint64_t candidates, uint32_t n);
/* The first peer, unless another is connected while the first is much farther away or has not even
 * taken the connection. Then the next peer that is about as near as the nearest. */
uint32_t peer_table_near(const struct peer_table *peers);
/* nullptr: the cluster's node of this index has no link. */
const struct link *peer_table_link_of(const struct peer_table *peers, uint32_t node);
uint64_t peer_table_allowance_ms(const struct peer_table *peers, uint32_t peer);

/* The peer's node has contradicted the others: see apm2_cluster_doubts. */
void peer_table_doubt(const struct peer_table *peers, uint32_t peer);
uint64_t peer_table_doubted(const struct peer_table *peers);

/* " (n1, n2: connection refused)", or an empty text if nothing is wrong. */
void peer_table_describe(const struct peer_table *peers, char *ret_text, size_t capacity);
/* Fails with this text, followed by what was observed of each node that is in trouble. */
void peer_table_fail(const struct peer_table *peers, enum apm_err err, const char *text,
                     struct apm2_error_detail *ret_detail);
/* The validators that do not answer during an outage, and what the user can do. */
void peer_table_explain_outage(const struct peer_table *peers,
                               struct apm2_error_detail *ret_detail);
/* Why nothing could be sent. */
void peer_table_explain_unsent(const struct peer_table *peers,
                               struct apm2_error_detail *ret_detail);

#endif
