/*
 * peer_watch - which validators came back recently, which of them work, how far away each one is,
 * and what its clock says.
 *
 * Pure. For operators, who look for the node that was away when something goes wrong. The protocol
 * uses only the round trips (TIMER 9). Over a long line a node is more patient with bodies, and
 * makes larger blocks. Times are monotonic milliseconds. If this node itself stood still (a stopped
 * process, a slow disk), that is not counted as silence of the others.
 */
#ifndef APM2_PEER_WATCH_H
#define APM2_PEER_WATCH_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "common/pure/health/progress.h"
#include "common/pure/wire/wire.h"
#include "services/consensus/peers/flaps.h"
#include "services/consensus/peers/long_packets.h"

/* A link counts as cut once this many probes in a row have not named its other end. That is longer
 * than the 10 s in which TCP replaces a connection that a reboot or a NAT has left dead. */
constexpr uint32_t DEAF_PROBES = 7;

struct watched_peer {
    uint64_t heard_ms;
    uint64_t rejoined_ms; /* heard again after a silence, or later than our start; 0 = never */
    struct flaps flaps;
    uint64_t relayed_ms;   /* when another validator last passed its heartbeat on; 0: never */
    uint64_t passed_on_ms; /* when this node last did so */

    bool is_measured;
    uint64_t rtt_ms;
    uint64_t line_ms; /* the shortest of the recent round trips: without what waited in queues */
    bool is_clock_known;
    int64_t clock_offset_ms;           /* its wall clock's lead over ours */
    struct wire_wall_clock wall_clock; /* the last that it sent */
    uint64_t stamp_ms;                 /* of its last heartbeat, which our answer returns */
    uint64_t answered_ms;

    uint64_t duty;            /* enum duty, as it says */
    uint64_t rules;           /* that its program knows, as it says */
    uint64_t executed_height; /* as it says */
    uint64_t probe;           /* the highest number of a probe that counted */
    uint64_t hears;           /* as that probe says */
    uint64_t worked_ms;       /* when it came; 0: never */
    uint64_t
        unheard[DEAF_PROBES]; /* who was present and is not named, by each of the last probes */
    uint64_t voted_ms;        /* its last vote */
    uint64_t n_unvoted;       /* blocks committed since then, while it seemed to work */
    uint64_t n_missed;        /* settled blocks without a vote of its own */

    uint64_t floor;    /* up to which it has pruned, as it says */
    bool is_archived;  /* its archive has all of that */
    uint64_t floor_ms; /* when it said so */

    uint64_t said_probe; /* in its last heartbeat */
    uint64_t back_ms;    /* when it last said a lower number than before */
    uint64_t first_back_ms;
    uint32_t n_back; /* since then */

    /* For status/lines.c. */
    struct long_packets long_packets;
    struct meter told_load;      /* the chain's growth while the peer is behind */
    struct wire_backlog backlog; /* of this node, as the peer said at backlog_ms */
    uint64_t backlog_ms;
    struct line_facts line; /* as it said at reported_ms */
    uint64_t reported_ms;

    /* When its ports were last planned (status/ports.c). */
    bool was_heard;
    uint64_t connection;
};

struct peer_watch {
    uint64_t turned_ms;
    uint64_t woken_ms;   /* when this node started, or last came out of a standstill */
    uint64_t silence_ms; /* this long unheard is away */
    struct watched_peer peers[VALIDATORS_MAX];
};

void peer_watch_start(struct peer_watch *watch, uint64_t now_ms);
/* At each turn, before peer_watch_heard. */
void peer_watch_turn(struct peer_watch *watch, uint64_t now_ms, uint64_t silence_ms);
/* For how long this node has been listening without a standstill of its own. */
uint64_t peer_watch_awake_ms(const struct peer_watch *watch, uint64_t now_ms);
/* When the peer was heard last, the same as before or newer; 0 = never. Returns how long
 * it had been away, 0 when it had not. */
uint64_t peer_watch_heard(struct peer_watch *watch, uint32_t peer, uint64_t seen_ms);

/* A new probe of the peer counts. `present`: the validators that this node knows to be running. */
void watched_peer_take_probe(struct watched_peer *peer, uint64_t hears, uint64_t present,
                             uint64_t now_ms);
/* Whom the peer has not heard for DEAF_PROBES probes, a bit each. */
uint64_t watched_peer_deaf_to(const struct watched_peer *peer);

/* A longer round trip says too little about the clock at its other end. */
#define CLOCK_RTT_MAX_MS 500u

/* An answer of the peer, whose clock said sent_ms when it sent it, to what we sent at stamp_ms. */
struct answer_times {
    uint64_t stamp_ms, now_ms; /* our monotonic clock */
    uint64_t sent_ms, wall_ms; /* Unix time: theirs when sending, ours now */
};
/* True: the answer came soon enough to tell the peer's time. */
bool peer_watch_measure(struct peer_watch *watch, uint32_t peer, const struct answer_times *times);

/* A probe's number never falls but at a start. Two machines with one key say theirs in turns: then
 * it falls again and again, faster than any node can start. */
void peer_watch_probe(struct peer_watch *watch, uint32_t peer, uint64_t number, uint64_t now_ms);
bool peer_watch_is_double(const struct peer_watch *watch, uint32_t peer, uint64_t now_ms);

/* The shortest round trip to another validator, so that a liar cannot lengthen it. At most
 * PEER_NEAREST_MAX_MS; 0: none is known. */
#define PEER_NEAREST_MAX_MS 200u
uint64_t peer_watch_nearest_ms(const struct peer_watch *watch, uint32_t n_validators);

/* The round trip within which a quorum answers when nothing waits; 0: it is not known. */
uint64_t peer_watch_quorum_ms(const struct peer_watch *watch, uint32_t n_validators, uint32_t self);

#endif
