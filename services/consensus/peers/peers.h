/*
 * peers - the connections to the other validators, and what this node has observed of each.
 *
 * peers.c sends, counts what is refused, and says who is heard. probe.c shows the others that this
 * validator can still sign and store (PROBE 1), and checks their proofs of the same. line.c watches
 * what is arriving from them. Validators are named by their place in the roster.
 */
#ifndef APM2_PEERS_H
#define APM2_PEERS_H

#include "common/platform/metric/metric.h"
#include "common/platform/net/bus.h"
#include "common/platform/net/port_watch.h"
#include "common/pure/fetch/inflow.h"
#include "common/pure/health/verdict.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/peers/check_budget.h"
#include "services/consensus/peers/echo_watch.h"
#include "services/consensus/peers/holders.h"
#include "services/consensus/peers/peer_watch.h"
#include "services/consensus/peers/serve_budget.h"
#include "services/consensus/peers/tip_history.h"
#include "services/consensus/roster/roster.h"

/* This node's own probes (PROBE 1). */
struct prober {
    uint64_t asked_ms; /* when the last one was asked for */
    bool is_under_way;
    uint64_t hears;      /* what the one under way says */
    uint64_t number;     /* of the newest that is written and signed; 0: none */
    uint64_t said_hears; /* what it says */
    struct sig signature;
};

struct peers {
    /* Borrowed. */
    struct metrics *metrics;
    const struct roster *roster;
    struct driver *driver;

    struct bus *bus;
    uint8_t *frame; /* FRAME_BYTES_MAX: messages are encoded here */
    struct port_watch *ports;
    struct peer_watch watch;
    struct tip_history tips;
    bool is_in_touch;          /* it hears more than f others, so that it knows the tip */
    uint64_t first_tip_height; /* the tip when that last began */
    struct echo_watch echoes;
    struct check_budget checks;
    struct serve_budget served;
    struct inflow inflow;
    uint64_t line_test; /* the number of the open one; 0: none */
    struct holders holders;
    uint64_t n_dropped[VALIDATORS_MAX]; /* by the bus, as last counted */
    struct prober prober;
    struct wire_heartbeat beat; /* our last one */
};

/* ---- connections ---- */

[[nodiscard]] enum apm_err peers_start(struct peers *peers, const struct bus_config *config,
                                       struct error_detail *ret_detail);
/* All zero is fine too. */
void peers_stop(struct peers *peers);
/* From now on the bus connects to these. */
void peers_reach(struct peers *peers, const struct bus_peer *list, uint32_t n);
/* The peer at place i stood at was[i] before; VALIDATORS_MAX: it is new. */
void peers_renumber(struct peers *peers, const uint32_t was[VALIDATORS_MAX]);
/* Adds what the bus has dropped to the metrics. */
void peers_count_drops(struct peers *peers);

/* ---- sending: to one place, or TO_ALL validators ---- */

/* The bytes are valid until the next message is encoded. */
struct span peers_encode(struct peers *peers, enum wire_id id, const void *message);
void peers_send_frame(struct peers *peers, uint32_t to, struct span frame);
void peers_send(struct peers *peers, uint32_t to, enum wire_id id, const void *message);
/* On the connection for large messages. `to` and the result have a bit for each peer; the result
 * names those that took it. */
uint64_t peers_send_bulk(struct peers *peers, uint64_t to, enum wire_id id, const void *message);

/* ---- what they send ---- */

void peers_refuse(struct peers *peers, uint32_t peer, enum metric_label why, const char *what);
/* It sent a wrong signature or certificate, or wasted the ledger, and does not stay our leader
 * (TIMER 8). */
void peers_forged(struct peers *peers, uint32_t from);
/* Signatures of another epoch's validators cannot be checked: the core is told just the epoch. */
bool peers_is_of_epoch(struct peers *peers, uint32_t from, uint64_t epoch);
/* Each check of a signature is paid from the sender's budget (check_budget.h). */
bool peers_may_be_checked(struct peers *peers, uint32_t from, enum wire_id id);
void peers_checked(struct peers *peers, uint32_t from);
void peers_check_was_useful(struct peers *peers, uint32_t from);

/* ---- who is there ---- */

void peers_begin_watch(struct peers *peers);
void peers_turn(struct peers *peers, uint64_t now_ms);
/* A validator that is not heard for this long is away. */
uint64_t peers_silence_ms(const struct peers *peers);
/* When the validator was last heard, 0 = never. The epoch before counts, too, until it has had time
 * to speak in this one. */
uint64_t peers_seen_ms(const struct peers *peers, uint32_t validator);
/* Heard recently. Whether it also works is for the verdict to say. */
bool peers_is_heard(const struct peers *peers, uint32_t validator, uint64_t now_ms);
/* A bit for each validator that is heard, this one included. */
uint64_t peers_heard_set(const struct peers *peers);
/* Another validator has recently passed its heartbeat on (PROBE 2). */
bool peers_is_relayed(const struct peers *peers, uint32_t validator, uint64_t now_ms);
/* A heartbeat or a vote of the leader has come since its term began. */
bool peers_is_leader_heard(const struct peers *peers);
/* What more than f validators report as committed; 0: they have not. */
uint64_t peers_tip_height(const struct peers *peers);
/* What a validator has to have executed if it is at most `age_ms` late. This node cannot know the
 * age of the blocks that it has missed, so for itself they all count as older. */
uint64_t peers_due_height(const struct peers *peers, uint32_t validator, uint64_t age_ms);
/* Within peers_silence_ms, this node or more than f others have committed a block. */
bool peers_is_chain_growing(const struct peers *peers);

/* It has told us how far it has pruned. */
void peers_note_floor(struct peers *peers, uint32_t from, const struct wire_pruned *notice);

/* ---- who votes ---- */

void peers_saw_vote(struct peers *peers, uint32_t voter);
/* A block of `author` was committed. `is_here`: this node works, so it would have seen the votes.
 */
void peers_count_unvoted(struct peers *peers, uint32_t author, bool is_here);
void peers_count_missed(struct peers *peers, uint32_t voter);

/* ---- line.c ---- */

/* Measures what arrives, and asks for a line test when one is due. */
void line_turn(struct peers *peers, uint64_t now_ms);
/* Measured just now, for a decision to wait or to ask again. */
const struct inflow *line_inflow(struct peers *peers);
/* A node that is far behind gets the newest blocks with their bundles as ranges. If they came one
 * by one too, they would cross its line twice. The first is about this node, the second about
 * others. */
bool line_is_far_behind(const struct peers *peers);
uint64_t line_far_behind_set(const struct peers *peers);
/* The other validators whose programs know line_test and bundle_held. */
uint64_t line_knowers(const struct peers *peers);
/* Tells those of `to` that know the message that this node holds the large bundle. */
void line_tell_held(struct peers *peers, uint64_t to, const struct hash *bundle);
/* True if a validator that holds this large bundle is delivering, so it is probably arriving. */
bool line_is_bringing(struct peers *peers, const struct hash *bundle);
void line_on_test(struct peers *peers, uint32_t from, const struct wire_line_test *test);
void line_on_filler(struct peers *peers, uint32_t from, const struct wire_line_filler *filler);

/* ---- probe.c ---- */

/* A validator without a new probe for this long does not work. */
uint64_t peers_idle_ms(const struct peers *peers);
bool probe_is_due(const struct peers *peers, uint64_t now_ms);
uint64_t probe_deadline(const struct peers *peers);
/* The steps of our own probe: its write is requested, begins (returns whom this node hears), and is
 * durable and signed. */
void probe_asked(struct peers *peers, uint64_t now_ms, bool is_under_way);
uint64_t probe_ask(struct peers *peers);
void probe_written(struct peers *peers, uint64_t number, const struct sig *signature);
/* `duty` is what this node says of itself. */
void probe_send_heartbeat(struct peers *peers, uint32_t to, const struct wire_heartbeat *heartbeat,
                          enum duty duty);
void probe_answer(struct peers *peers, uint32_t to, enum duty duty);
void probe_received(struct peers *peers, uint32_t from, const struct wire_heartbeat *heartbeat);
void probe_take_relayed(struct peers *peers, uint32_t from,
                        const struct wire_relayed_heartbeat *relayed);

#endif
