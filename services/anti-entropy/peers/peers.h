/*
 * peers - sends messages to the other nodes, and counts their traffic and their misbehaviour. A
 * peer's misbehaviour is a strike (strikes.h), and never aborts.
 */
#ifndef APM2_ANTI_ENTROPY_PEERS_H
#define APM2_ANTI_ENTROPY_PEERS_H

#include "common/platform/net/bus.h"
#include "common/platform/net/port_watch.h"
#include "common/platform/service/service.h"
#include "common/pure/fetch/inflow.h"
#include "common/pure/fetch/strikes.h"
#include "common/pure/fetch/senders.h"
#include "services/anti-entropy/peers/roster.h"

struct data_peers {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    struct strikes *strikes;

    struct zap *zap;
    struct bus *bus;
    struct port_watch *ports;
    struct inflow inflow;
    uint64_t line_test; /* the number of the open one; 0: none */
    uint64_t next_filler_ms[VALIDATORS_MAX];
    struct traffic {
        uint64_t records_in, records_out;
        uint64_t bytes_in, bytes_out; /* of records and blocks */
    } counts;
    uint8_t *frame; /* FRAME_BYTES_MAX: messages are encoded here */
};

/* Finds out why the bus has no connection to a peer. */
void data_peers_watch_ports(struct data_peers *peers, uint64_t now_ms);
/* PORT_WORKS: the bus has its connections. PORT_UNKNOWN: it has not, and the cause is not known. */
enum port_cause data_peers_port(const struct data_peers *peers, uint32_t peer);
/* Consensus probes these ports too, but only this service can learn that its key is refused. */
void data_peers_report(const struct data_peers *peers, struct health_reports *reports);

/* What is arriving from the peers, measured just now. */
const struct inflow *data_peers_inflow(struct data_peers *peers);
/* Whether the queue to this peer can take the largest frame. */
bool data_peers_has_room(const struct data_peers *peers, uint32_t to);

/* line.c: looks at the arrivals, and tests the line if a peer may be trickling. */
void data_peers_watch_line(struct data_peers *peers, uint64_t now_ms);
/* Before a frame of this size is sent as bulk. */
void data_peers_announce(struct data_peers *peers, uint32_t to, size_t size);
/* As of the last look. */
struct senders data_peers_senders(const struct data_peers *peers);
void data_peers_on_line_test(struct data_peers *peers, uint32_t from,
                             const struct wire_line_test *test);
void data_peers_on_line_filler(struct data_peers *peers, uint32_t from,
                               const struct wire_line_filler *filler);

/* Encodes into peers->frame. */
struct span data_peers_encode(struct data_peers *peers, enum wire_id id, const void *message);
/* Requests and votes overtake what the peer has asked for. */
bool data_peers_send_frame(struct data_peers *peers, uint32_t to, enum wire_id id,
                           struct span frame);
bool data_peers_send(struct data_peers *peers, uint32_t to, enum wire_id id, const void *message);
/* Bytes that came from peers (in) or went to them. */
void data_peers_count_in(struct data_peers *peers, uint64_t bytes);
void data_peers_count_out(struct data_peers *peers, uint64_t bytes);
/* Counts a strike, names the peer in the log, and sends it no requests for a while. */
void data_peers_strike(struct data_peers *peers, uint32_t peer, enum strike_reason reason,
                       const char *what);
/* The second half of it: one that the core has counted. */
void data_peers_report_strike(struct data_peers *peers, uint32_t peer, enum strike_reason reason,
                              const char *what);

#endif
