/*
 * link - a panel's connection to one node, and what the panel has observed about that node.
 *
 * A link is opened when it is first needed, and is kept however slow it is. Its states are:
 *
 *   closed    `client` is nullptr.
 *   down      It is connecting, or has lost its connection. See link_is_failing.
 *   up        Requests can be sent.
 *   probed    It is up, but a reply is overdue. See link_probe.
 *
 * The connection is replaced if the node's address or key changes, if it is silent for much longer
 * than any round trip, or if a probe fails. For example, a NAT drops an idle connection, and the
 * next request gets no answer. The engine calls link_probe, whose query gets no answer either.
 * link_maintain then opens a trial connection, the node answers there, and the link reconnects.
 *
 * A large frame delays everything behind it on a connection. While that lasts, a program with
 * leases opens a second connection to the node, `urgent_client`, for its urgent requests.
 */
#ifndef APM2_LINK_H
#define APM2_LINK_H

#include "services/libapm2/transport/discovery.h"

#define PEER_NONE UINT32_MAX
/* The program counts as a holder of leases for this long after its last urgent request. */
#define LINK_HOLDER_MS 60000u

/* The state of the large frames in one direction. line.c sets it. */
struct link_direction {
    bool is_moving;
    bool is_delivering; /* it is moving, and no other node would be much faster */
    uint64_t moving_ms; /* how long it has been moving without a pause */
};

/* The caller sets the first four members, and zeroes the rest. */
struct link {
    struct apm2_cluster *cluster;
    const struct apm2_key *key; /* nullptr: the link does not sign in */
    char node[ID_BYTES_MAX + 1];
    /* The node's number in the peer table, or PEER_NONE. */
    uint32_t peer;

    struct apm2_client *client; /* nullptr: closed */
    struct hash endpoint;       /* a hash of the address and key that were dialled */
    struct connection_status status;
    uint64_t opened_ms;
    uint64_t changed_ms; /* when it last came up or went down; 0: it was never needed */
    uint64_t urgent_ms;  /* when the last urgent request was sent */
    /* The node is at its limit of connections, so the link stays closed until this time, unless an
     * urgent request needs it. 0: the link may be open. */
    uint64_t closed_until_ms;
    uint64_t demotion;          /* see peer_table_demote; a later demotion is higher; 0: none */
    uint32_t n_closings;        /* how often in a row it has closed for the node's limit */
    uint32_t n_stalls;          /* silent connections that were replaced since the last reply */
    bool is_over_limit;         /* the last reply said that the node is at that limit */
    bool lacks_descriptors;     /* the last link_open found no free file descriptor */
    struct discovery discovery; /* finds out who else answers at the node's address */
    uint64_t probed_ms;         /* when link_probe asked; 0: the node has answered since */
    struct discovery trial;     /* the trial connection of that probe */
    bool was_replaced;          /* the last link_maintain has reconnected after a failed probe */

    struct link_direction down, up;    /* download and upload */
    uint64_t moved_bytes;              /* in both directions, since the connection was opened */
    bool is_outpaced;                  /* another node has recently been much faster */
    struct apm2_client *urgent_client; /* nullptr: closed */
    uint64_t clogged_ms;               /* when a large frame last delayed the main connection */
};

/* Starts to connect, unless the link is open. It fails with BUSY before `closed_until_ms`, unless
 * the request that needs the link is urgent. */
bool link_open(struct link *link, bool is_urgent, struct apm2_error_detail *ret_detail);
void link_close(struct link *link);
/* Call it when the peers are renumbered. */
void link_clear_peer(struct link *link);
/* If the node's card now names another address or key, closes the link and returns true. */
bool link_check_card(struct link *link);
/* Reads the connection's state. Returns true if the link has just come up. */
bool link_observe(struct link *link);
/* Call it when an answer is overdue. It sends a query that every node answers at once. If the link
 * stays silent, link_maintain repeats the query on a trial connection. A node that is merely slow
 * thus keeps its connection, and the requests that are queued there. */
void link_probe(struct link *link);
/* Advances a probe, replaces a dead connection, and closes one that is over the node's limit.
 * Returns the time for the next call. Replies that were read from the link become invalid. */
uint64_t link_maintain(struct link *link, uint64_t now_ms);
/* Opens or closes the urgent connection, and returns the time for the next call. `keeps_leases`
 * says that the program counts as a holder of leases. Replies that were read from that connection
 * become invalid. */
uint64_t link_maintain_urgent_client(struct link *link, bool keeps_leases, uint64_t now_ms);
/* Returns the urgent connection, or nullptr if that is not connected or not needed. */
struct apm2_client *link_urgent_client(const struct link *link);
/* Call it for every reply, so that the link notices the node's connection limit. */
void link_hear(struct link *link, const struct apm2_reply *reply);

static inline bool link_is_up(const struct link *link)
{
    return link->status.state == CONNECTION_UP;
}

/* The last attempt to connect has failed. */
bool link_is_refused(const struct link *link);
/* The node has refused the link because of its limit of connections. */
bool link_is_over_limit(const struct link *link);
/* The link has been down for longer than connecting takes. */
bool link_is_out_of_reach(const struct link *link);
/* The link is down, and has failed: it has lost a connection, was refused, or is out of reach. A
 * link that is still making its first connection is not failing. */
bool link_is_failing(const struct link *link);
/* The link is failing, or has recently been much slower than another. */
bool link_is_of_little_use(const struct link *link);
/* The link is up, but a request has had no reply for longer than a node ever holds a query back. */
bool link_is_mute(const struct link *link);
/* Returns the time since which the link is failing or mute. Returns 0 if it is neither, or if its
 * node is only at its connection limit. */
uint64_t link_lost_ms(const struct link *link);
/* The link's node is no longer a validator. */
bool link_has_departed(const struct link *link);
/* A large frame is in transit to or from this node, so a repeated request would only queue behind
 * it. A lying node can prolong a transfer for ever, so this alone must not delay asking other
 * nodes. */
bool link_is_transferring(const struct link *link);
/* The link is transferring, and this host's own line is the bottleneck, so asking another node
 * would not be faster. */
bool link_is_delivering(const struct link *link);
/* The link is delivering, and the transfer may be a certain request or its answer. Pass the link's
 * `moved_bytes` from when that request was sent. The result is false once twice the size of the
 * largest answer has moved since, so that a lying node cannot keep the request waiting. */
bool link_may_carry_answer(const struct link *link, uint64_t moved_bytes);
/* No event signals the end of a transfer, so a waiting task checks again after this time. */
#define LINK_TRANSFER_POLL_MS 100u
/* Returns the time since the last reply or since the link came up, and 0 while it is down or busy
 * with a transfer. */
uint64_t link_silence_ms(const struct link *link);
/* Returns the estimate of the round trip. Until a request has been timed, it comes from the
 * handshake. */
struct round_trip link_round_trip(const struct link *link);
/* The node is so far away that another one may be noticeably nearer. */
bool link_is_distant(const struct link *link);
/* `link` is up, and so much nearer than `other` that this outweighs an even load on the nodes. */
bool link_is_much_nearer(const struct link *link, const struct link *other);
/* Returns the problem as text to put after the node's name, such as "connection refused", or
 * nullptr if there is none. */
const char *link_trouble(const struct link *link);

#endif
