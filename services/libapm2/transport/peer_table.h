/*
 * peer_table - the validators that a panel asks, the links to them, and their reply times.
 *
 * A *peer* is a validator with its number in this table, and a set of peers has one bit for each
 * (peer_set.h). Bundles go to the *first* peer, which changes at a failover. The peers keep their
 * numbers until `generation` changes, so a failover disturbs no read and no watch.
 *
 * Only peer_table_note_lease_use and the functions that take a const table may be called outside
 * the thread that uses the connections.
 */
#ifndef APM2_PEER_TABLE_H
#define APM2_PEER_TABLE_H

#include "services/libapm2/base/peer_set.h"
#include "services/libapm2/transport/line.h"
#include "services/libapm2/transport/search.h"

/* The rest of the IO_WAIT_MAX connections are reserved for the peers' urgent connections. */
#define PEER_TABLE_LINKS_MAX (IO_WAIT_MAX - VALIDATORS_MAX)

struct peer_table {
    struct apm2_cluster *cluster;
    const struct apm2_key *key; /* nullptr: not signed in */
    bool trusts_first;          /* the first node's word suffices, so it is the only peer */

    uint64_t generation; /* grows when the peers are renumbered, or the key changes */
    uint64_t epoch;      /* the cluster's epoch when the peers were numbered */
    uint32_t n;          /* the number of peers */
    uint32_t n_needed;   /* the number of replies that must agree: f + 1 */
    uint32_t first;
    struct link *by_peer[VALIDATORS_MAX];
    struct link *links[PEER_TABLE_LINKS_MAX]; /* includes links to nodes that are not peers */
    uint32_t n_links;

    uint64_t n_connects; /* grows when a link comes up */
    /* The time to allow for a round trip, and the shortest round trip. Both are those of the
     * slowest of the f + 1 fastest nodes, so that lying nodes cannot lengthen a timeout. */
    uint64_t allowance_ms, distance_ms;
    uint64_t maintain_ms; /* when peer_table_maintain is due */
    struct client_line line;
    uint64_t holder_until_ms; /* until then the program counts as a holder of leases */

    /* The value of the cluster handle's `n_cards_taken`, which counts new cards, when the links
     * were last compared with the cards. */
    uint64_t n_cards_taken;
    struct search search;
    uint64_t too_few_ms; /* since when too few validators answer; 0: enough do */
    bool is_outage;      /* that has lasted longer than a restart or a move takes */
};

/* Makes the cluster's node with this index the first peer. Returns true if that renumbers the
 * peers. */
bool peer_table_set_first(struct peer_table *peers, uint32_t node);
/* Borrows the key. It closes all connections, because a node ties each connection to one key. */
void peer_table_sign_in(struct peer_table *peers, const struct apm2_key *key);
void peer_table_release(struct peer_table *peers);
/* Checks and repairs the links. Call it after each wait, and at `maintain_ms`. It may close
 * connections, so replies that were read earlier become invalid. */
void peer_table_maintain(struct peer_table *peers);
/* Notes that the program has or wants a lease, so that clogged links get an urgent connection. */
void peer_table_note_lease_use(struct peer_table *peers);
/* Call it when an answer is overdue. It probes all links, because a NAT drops them all at once. */
void peer_table_probe(const struct peer_table *peers);
/* Lists the open connections, at most IO_WAIT_MAX, and returns their number. */
uint32_t peer_table_clients(const struct peer_table *peers, struct apm2_client **ret_clients);

/* The functions from here to peer_table_best take and return sets of peers. */
uint64_t peer_table_all(const struct peer_table *peers);
uint64_t peer_table_where(const struct peer_table *peers, bool (*is_so)(const struct link *link));
/* Adds candidates to `chosen`, starting with the first peer, until the set has `n` members. */
uint64_t peer_table_fill(const struct peer_table *peers, uint64_t chosen, uint64_t candidates,
                         uint32_t n);
/* Returns the *usual* peers: 2f + 1 of them, so that f may be silent or lie. They are counted from
 * the first peer on, and failing ones are included only if too few others exist. */
uint64_t peer_table_usual(const struct peer_table *peers);
/* Notes that these peers were late or disagreed in a read. That proves no fault, but later reads
 * prefer the other peers, so that a faulty node does not cost every read a retry. */
void peer_table_demote(const struct peer_table *peers, uint64_t which);
/* Returns the `n` candidates that a read should rely on. It takes healthy peers first, then failing
 * or outpaced ones, and doubted ones last. Within each group it prefers the peer that was demoted
 * longest ago or never, and among equals a much nearer one. */
uint64_t peer_table_best(const struct peer_table *peers, uint64_t candidates, uint32_t n);
/* Returns the number of a near peer. Counting from the first peer, it takes the earliest one that
 * is connected, not doubted, and not much farther away than another such peer. The first peer also
 * qualifies during its handshake, and is the result if no peer qualifies. */
uint32_t peer_table_near(const struct peer_table *peers);
/* Returns the link to the cluster's node with this index, or nullptr if there is none. */
const struct link *peer_table_link_of(const struct peer_table *peers, uint32_t node);
uint64_t peer_table_allowance_ms(const struct peer_table *peers, uint32_t peer);

/* Notes that the peer has contradicted the others; see apm2_cluster_doubts. */
void peer_table_doubt(const struct peer_table *peers, uint32_t peer);
uint64_t peer_table_doubted(const struct peer_table *peers);

/* Writes a text such as " (n1, n2: connection refused)", or an empty one if nothing is wrong. */
void peer_table_describe(const struct peer_table *peers, char *ret_text, size_t capacity);
/* Sets the error to this text, followed by the result of peer_table_describe. */
void peer_table_fail(const struct peer_table *peers, enum apm_err err, const char *text,
                     struct apm2_error_detail *ret_detail);
/* Sets an error that names the validators that do not answer, and says what the user can do. */
void peer_table_explain_outage(const struct peer_table *peers,
                               struct apm2_error_detail *ret_detail);
/* Sets an error that says why nothing could be sent. */
void peer_table_explain_unsent(const struct peer_table *peers,
                               struct apm2_error_detail *ret_detail);

#endif
