/*
 * link - a panel's connection to one node, and what has been observed of it.
 *
 * A link is opened when it is first needed, and kept however slow it is. It is replaced only when
 * the node's address or key has changed, after a much longer silence than any round trip, or if it
 * stays silent while its node answers on a new connection, as when a NAT has forgotten it.
 *
 * A large frame holds up all that follows it on a connection. While one takes long, a client that
 * keeps leases opens a second connection to the node, the *urgent_client*, for what they depend on.
 */
#ifndef APM2_LINK_H
#define APM2_LINK_H

#include "services/libapm2/transport/discovery.h"

#define PEER_NONE UINT32_MAX
/* For so long after its last urgent request, a client counts as one that keeps leases. */
#define LINK_HOLDER_MS 60000u

/* The large frames in one direction, as line.h has judged them. */
struct link_direction {
    bool is_moving;
    bool is_delivering; /* and no other node would be much faster */
    uint64_t moving_ms; /* for how long, without a pause */
};

/* The caller sets the first four members, and zeroes the rest. */
struct link {
    struct apm2_cluster *cluster;
    const struct apm2_key *key; /* nullptr: it does not sign in */
    char node[ID_BYTES_MAX + 1];
    uint32_t peer;

    struct apm2_client *client; /* nullptr: closed */
    struct hash endpoint;       /* a digest of what it has dialled */
    struct connection_status status;
    uint64_t opened_ms;
    uint64_t changed_ms; /* it came up or went down; 0: it was never needed */
    uint64_t urgent_ms;  /* the last renewal was sent */
    /* After the node has refused the connection for its limit, only a renewal reopens it early. */
    uint64_t closed_until_ms;
    uint64_t demotion; /* see peer_table_demote; a later one is higher, and 0 is none */
    uint32_t n_closings, n_stalls;
    bool is_over_limit;
    bool lacks_descriptors;
    struct discovery discovery; /* finds out who else answers at the node's address */
    uint64_t probed_ms;         /* see link_probe; 0: the node has been heard since */
    struct discovery trial;     /* the new connection of that probe */
    bool was_replaced;          /* the last link_maintain has replaced it after a probe */

    struct link_direction down, up;
    uint64_t moved_bytes; /* in both directions; it begins anew with a new connection */
    bool is_outpaced;     /* lately */
    struct apm2_client *urgent_client; /* nullptr: closed */
    uint64_t clogged_ms;               /* when a large frame last held up the first connection */
};

bool link_open(struct link *link, bool is_urgent, struct apm2_error_detail *ret_detail);
void link_close(struct link *link);
/* The peers are numbered anew. */
void link_clear_peer(struct link *link);
/* Closes it if the node's card names another address or key by now, and then returns true. */
bool link_check_card(struct link *link);
/* Reads the connection's state. Returns true if it has come up. */
bool link_observe(struct link *link);
/* An answer is overdue. Asks a question that every node answers at once, and if the link stays
 * silent, asks it on a new connection too. A slow node thus keeps its link and what was sent. */
void link_probe(struct link *link);
/* Replaces a dead connection. Returns when to observe it again. No reply may be in use. */
uint64_t link_maintain(struct link *link, uint64_t now_ms);
/* Opens and closes the urgent_client. Returns when to call it again. No reply may be in use. */
uint64_t link_maintain_urgent_client(struct link *link, bool keeps_leases, uint64_t now_ms);
/* nullptr: it is not connected, or not needed. */
struct apm2_client *link_urgent_client(const struct link *link);
void link_hear(struct link *link, const struct apm2_reply *reply);

static inline bool link_is_up(const struct link *link)
{
    return link->status.state == CONNECTION_UP;
}

/* The last attempt to connect has failed. */
bool link_is_refused(const struct link *link);
/* The node has refused it for its limit of connections. */
bool link_is_over_limit(const struct link *link);
/* It has been down for longer than connecting takes. */
bool link_is_out_of_reach(const struct link *link);
/* It is down, and not just making its first connection. */
bool link_is_failing(const struct link *link);
/* It is failing, or was much slower than another lately. */
bool link_is_of_little_use(const struct link *link);
/* It is up, but has owed an answer for longer than any query waits at a node. */
bool link_is_mute(const struct link *link);
/* Since when it has been failing or mute. 0: it is neither, or its node is only full. */
uint64_t link_lost_ms(const struct link *link);
/* Its node is no validator any more. */
bool link_has_departed(const struct link *link);
/* A large frame is under direction to or from this node, so asking it again would only add to the
 * queue. A liar can keep this up for ever, so it is no reason to wait before asking others. */
bool link_is_transferring(const struct link *link);
/* Likewise, and asking another node would gain nothing, because the line is what takes the time. */
bool link_is_delivering(const struct link *link);
/* Likewise, and the transfer may be that of a request which was sent when `moved_bytes` had this
 * value. Otherwise a liar could fill the line with other frames in place of the answer. */
bool link_may_carry_answer(const struct link *link, uint64_t moved_bytes);
/* Nothing announces the end of these states, so a waiting task looks again after this time. */
#define LINK_TRANSFER_POLL_MS 100u
/* Since its last reply, or since it came up. 0 while it is down. */
uint64_t link_silence_ms(const struct link *link);
/* Before the first reply, this comes from the handshake. */
struct round_trip link_round_trip(const struct link *link);
/* Its node is so far away that another one may be noticeably nearer. */
bool link_is_distant(const struct link *link);
/* Both are connected, and the difference is worth more than an even load on the nodes. */
bool link_is_much_nearer(const struct link *link, const struct link *other);
/* What was observed, to follow the node's name: "connection refused". nullptr: nothing is wrong. */
const char *link_trouble(const struct link *link);

#endif
