/*
 * bus - frames between the validators of one service.
 *
 * One receive-only ROUTER on the node's address, two send-only DEALERs per peer: one for what
 * is urgent, one for bulk, so that a vote never waits behind bodies.
 * libzmq 4.3.4 aborts on ZMTP heartbeats when a receiving socket stalls, so we
 * send none and refuse those of others (zmq_hooks.h). Who sent a frame is decided by
 * its connection's CURVE key, looked up in the current peers on every frame.
 * Refusals (strangers, over rate, malformed) happen before any decoder sees a byte.
 *
 * Held are at most BUS_CONNECTIONS_MAX connections, BUS_CONNECTIONS_OF_PEER of one peer's
 * that has spoken; connection_guard says who goes beyond them: bus_turn sees to it.
 *
 * Sends never block: what does not fit a peer's queue is dropped and counted. Queues are
 * bounded in bytes, so a peer that reads nothing costs no more than they hold.
 * One thread uses a bus. Frames are at most FRAME_BYTES_MAX.
 */
#ifndef APM2_BUS_H
#define APM2_BUS_H

#include <zmq.h>

#include "common/platform/keys/card.h"
#include "common/platform/net/zap.h"
#include "common/platform/os/explain.h"
#include "common/platform/os/loop.h"

struct bus;

struct bus_peer {
    uint32_t index; /* validator index, < VALIDATORS_MAX */
    char address[CARD_ADDRESS_MAX + 1];
    uint16_t port;
    struct curve_key curve;
    bool is_guest; /* no validator, or not yet: bus_send_all leaves it out */
};

/* What one peer may send; zero fields mean the defaults below. */
struct bus_rate {
    uint64_t messages_per_s;
    uint64_t bytes_per_s;
};
#define BUS_MESSAGES_PER_S 50000u
#define BUS_BYTES_PER_S (512ull * MIB)

/* What waits for one peer, in libzmq's memory; a single frame may be larger. */
#define BUS_URGENT_BYTES_MAX (2u * MIB)
#define BUS_BULK_BYTES_MAX (8u * MIB)

/* Two of every peer, and as many that are shaking hands. A busy one takes up to 80 KiB. */
#define BUS_CONNECTIONS_MAX (4u * VALIDATORS_MAX)
#define BUS_CONNECTIONS_OF_PEER 8u
/* What peers have sent in all, and is not taken or has no end. Beyond it a sender is cut off
 * (connection_over_limit). */
#define BUS_UNTAKEN_BYTES_MAX (48u * MIB)

struct bus_config {
    void *context;
    struct zap *zap;         /* outlives the bus */
    const char *service;     /* "consensus": its ZAP domain is "<service>.peers" */
    struct curve_pair curve; /* copied into libzmq; wiped by the caller */
    const char *address;     /* to bind: one of this host's */
    uint16_t port;
    struct bus_rate rate;
    const struct bus_peer *peers; /* without this node itself */
    uint32_t n_peers;
};

/* Proves that a stranger is refused (bus_prove_stranger_refused), then binds and
 * connects. DENIED: it is not, do not start. PORT_IN_USE, CONFIG (not an address of
 * this host), DENIED (privileged port), IO. */
[[nodiscard]] enum apm_err bus_new(const struct bus_config *config, struct bus **ret_bus,
                                   struct error_detail *ret_detail);
void bus_destroy(struct bus **bus);

/* Replaces the peers: connections to others are closed, and frames from others on connections that
 * are still up are refused from now on. A peer keeps its connections, also under another index. */
[[nodiscard]] enum apm_err bus_set_peers(struct bus *bus, const struct bus_peer *peers, uint32_t n,
                                         struct error_detail *ret_detail);

/* By bus_deadline_ms, and at least once a second: also follows peers whose names lead elsewhere
 * now. Returns how many connections were cut off. */
uint32_t bus_turn(struct bus *bus, uint64_t now_ms);
uint64_t bus_deadline_ms(const struct bus *bus);

/* The peer refused us, and would not any more: it is dialled at the next turn. */
void bus_dial_again(struct bus *bus, uint32_t peer);

/* To poll for ZMQ_POLLIN with zmq_poll. Whoever polls its ZMQ_FD instead must
 * receive until BUS_NOTHING: that descriptor is edge-triggered. */
void *bus_socket(struct bus *bus);
/* `fn` is called while frames wait, until loop_remove_socket. */
void bus_attach(struct bus *bus, struct loop *loop, struct loop_fn fn);

enum bus_got {
    BUS_NOTHING,
    BUS_MESSAGE,
    BUS_REFUSED, /* one frame taken and dropped: there may be more */
};

/* A frame and its sender; bus_message_release gives it back. Not to be copied: the
 * bytes of a small frame live inside it. */
struct bus_message {
    uint32_t from; /* validator index */
    struct span body;
    zmq_msg_t frame;
};

/* Never blocks. ret_message is set, and to be released, only on BUS_MESSAGE. */
enum bus_got bus_receive(struct bus *bus, struct bus_message *ret_message);
void bus_message_release(struct bus_message *message);

/* False: dropped and counted (queue full, not connected, no such peer). */
bool bus_send(struct bus *bus, uint32_t to, struct span body);
/* To every peer but guests, sharing one copy of the bytes. Returns how many took it. */
uint32_t bus_send_all(struct bus *bus, struct span body);

/* Bodies and whatever else is large, to the peers whose bits are set. Returns those that took
 * it, as bits: the others have no room or are not connected. */
uint64_t bus_send_bulk(struct bus *bus, uint64_t peers, struct span body);
/* How many bytes the peer's bulk queue takes now. */
uint64_t bus_bulk_room(const struct bus *bus, uint32_t to);

struct bus_counters {
    uint64_t sent;
    uint64_t dropped; /* by us, on the way out */
    uint64_t received;
    uint64_t over_rate; /* theirs, refused */
    uint64_t malformed; /* not exactly one body frame */
    uint64_t heard_ms;  /* by clock_mono_ms, when a frame came last; 0: never */
    /* Grows whenever the peer's first frame comes over a new connection, as after its restart. */
    uint64_t newest_connection;
    bool is_cut_off; /* a connection to the peer was missing at the last look */
    /* As of the last bus_measure. A connection counts from its first whole frame on. */
    uint64_t arrived_bytes;    /* from the peer, over all its connections */
    uint64_t unfinished_bytes; /* of those, in frames that have not been taken yet */
};
/* Costs a system call for each connection. */
void bus_measure(struct bus *bus);
struct bus_counters bus_counters(const struct bus *bus, uint32_t peer);
/* Frames on live connections of keys that are no peer's any more. */
uint64_t bus_strangers(const struct bus *bus);

/* Binds the guarded socket to a loopback port, knocks with a throw-away key, and
 * passes only if ZAP refused it explicitly. The socket is unbound again. */
[[nodiscard]] enum apm_err bus_prove_stranger_refused(void *context, void *guarded,
                                                      const struct curve_key *server,
                                                      struct error_detail *ret_detail);

#endif
