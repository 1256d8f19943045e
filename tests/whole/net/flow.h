/*
 * flow - one direction of a connection, as TCP sends it over lines of limited bandwidth.
 *
 * A frame passes the sender's line, the path between the two hosts, and the receiver's line. Each
 * of them may be narrow. The frame is then cut into segments, which wait in the line's queue in the
 * order of their coming. The flows that have something to send share that queue equally, and so
 * they share the bandwidth. A small frame on an idle flow therefore overtakes a large one on
 * another flow, but it waits for as long as the queue is deep. Slow start is not simulated.
 */
#ifndef APM2_WHOLE_FLOW_H
#define APM2_WHOLE_FLOW_H

#include "tests/whole/system/descriptor.h"

struct bandwidth {
    uint64_t bytes_per_s; /* 0: unlimited */
    uint64_t queue_us;    /* how long a full queue takes to drain */
};

/* One direction of a host's connection to the world, or of the path between two hosts. */
struct net_line {
    struct bandwidth lasting, passing;
    uint64_t passing_until_us;
    uint64_t busy_until_us; /* when its queue is empty */
    uint32_t n_flows;       /* that have something to send */
    uint64_t carried_bytes; /* while it was narrow, without the packets' headers */
};

enum direction { OUTWARD, INWARD };

extern struct net_line net_lines[HOSTS_MAX][2];

/* The connection's owner sets the first three members, and zeroes the others. */
struct flow {
    struct net_connection *connection;
    struct net_socket *from, *to;

    uint64_t arrival_us; /* of the last byte that is on its way */
    uint64_t held_bytes; /* of the frames that wait in the sender's memory */
    uint32_t n_held;
    uint64_t sent_bytes, posted_bytes; /* ever; on a narrow line the second follows the arrivals */
    uint64_t unfinished_bytes, lacking_bytes; /* of the frame that is arriving */
    struct flow_frame *first, *last;          /* not completely sent */
    struct flow_segment *oldest, *newest;     /* sent, and not arrived */
    struct flow *next_busy;
    bool is_busy, is_orphaned;
};

/* With NEVER, the line keeps this bandwidth to the end of the run, except during other calls. */
void line_narrow(struct net_line *line, struct bandwidth bandwidth, uint64_t until_us);
/* The bandwidth of the narrowest line or path between the two hosts at present. 0: unlimited. */
uint64_t lines_bytes_per_s(const struct host *from, const struct host *to);
/* How long a packet between the two hosts waits in queues at present. */
uint64_t lines_wait_us(const struct host *from, const struct host *to);
/* How long the narrowest of the lasting lines takes for so many bytes. 0: the run has none. */
uint64_t lines_lasting_us(uint64_t n_bytes);

/* Takes the frame, unless no line limits the flow and nothing of it is under way. */
bool flow_take(struct flow *flow, struct span frame);
/* What has arrived at the socket of that host's incomplete frames. As on the real bus, a connection
 * counts only from its first whole frame on. */
uint64_t flows_unfinished_bytes(const struct net_socket *to, const struct host *from);

#endif
