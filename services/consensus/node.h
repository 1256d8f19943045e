/*
 * node - one validator: connects the core to network, clients, signer, store, mempool and
 * execution.
 *
 * Private to services/consensus. One thread runs all of it; the verifier threads only hand over
 * results. The way of a message:
 *
 *   bus → wire_decode → verify.c → on_<name>.c → core_step → act.c →
 *   signer and store → core_step → bus
 *
 * Each file below does one part of that way, and touches the state of others only through these
 * functions.
 */
#ifndef APM2_NODE_H
#define APM2_NODE_H

#include "common/platform/keys/membership.h"
#include "common/platform/net/bus.h"
#include "common/platform/net/client_listener.h"
#include "common/platform/service/service.h"
#include "common/pure/base/bucket.h"
#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"
#include "common/pure/health/verdict.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/clients/past_line.h"
#include "services/consensus/clients/waiters.h"
#include "services/consensus/commit_log.h"
#include "services/consensus/core/core.h"
#include "services/consensus/epochs/epochs.h"
#include "services/consensus/evidence/misbehaviour.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/mempool/verify_pool.h"
#include "services/consensus/peers/author_checks.h"
#include "services/consensus/peers/block_size.h"
#include "services/consensus/peers/body_requests.h"
#include "services/consensus/peers/check_budget.h"
#include "services/consensus/peers/dissemination.h"
#include "services/consensus/peers/ignored.h"
#include "services/consensus/peers/offer.h"
#include "services/consensus/peers/passed_on.h"
#include "services/consensus/peers/peer_watch.h"
#include "services/consensus/peers/serve_budget.h"
#include "services/consensus/peers/sync.h"
#include "services/consensus/peers/waste.h"
#include "services/consensus/persist.h"
#include "services/consensus/reads/reader_proofs.h"
#include "services/consensus/reads/reads.h"
#include "services/consensus/replica/replica_host.h"
#include "services/consensus/signer/signer.h"
#include "services/consensus/statements.h"
#include "services/consensus/status/trace.h"
#include "services/consensus/status/vote_strip.h"
#include "services/consensus/store/block_pool.h"
#include "services/consensus/store/store.h"

_Static_assert(POOLED_BLOCKS_MAX <= MEMPOOL_BLOCKS_MAX, "the mempool marks every pooled block");

/* Clients that may wait at a time: every pending bundle's, and those being verified. */
#define WAITERS_MAX (2u * MEMPOOL_BUNDLES_MAX)

/* Bodies that one write or frame lists, at most. */
#define SPANS_MAX (PERSIST_JOBS_MAX * BLOCK_BUNDLES_MAX)

/* status/probe.c: this node's own probes (PROBE 1). */
struct prober {
    uint64_t asked_ms; /* when the last one was asked for */
    bool is_under_way;
    uint64_t hears;      /* what the one under way says */
    uint64_t number;     /* of the newest that is written and signed; 0: none */
    uint64_t said_hears; /* what it says */
    struct sig signature;
};

/* What the metrics exporter, which asks all services of this node, says about the others. */
struct sibling_report {
    uint64_t heard_ms; /* 0: never */
    uint64_t n_evidence, n_conflicts;
    uint32_t n;
    struct sibling_state {
        char name[32];
        bool is_up, is_ready;
        char detail[REASON_BYTES];
    } services[SERVICES_MAX];
};

enum node_phase { NODE_LOADING, NODE_RUNNING, NODE_DRAINING };

struct node {
    struct service_env *env;
    enum node_phase phase;
    struct genesis *genesis;
    struct membership *members; /* of the epoch in force, and guests behind them */
    uint32_t self;              /* its place among the cards, validator or not */
    struct epochs epochs;
    struct zap *zap;
    struct bus *bus;
    struct client_listener *listener;
    struct greeter *greeter; /* NULL: none */
    struct signer *signer;
    struct signer_hello *hello;
    struct statements statements;
    struct store *store;
    struct verify_pool *verify_pool;
    struct author_checks *author_checks;
    struct mempool *mempool;
    struct replica_host replica_host;
    struct replica *replica; /* the host's */

    struct core *core;
    struct core_config core_config;
    struct actions *actions;
    struct input *queue; /* inputs that actions brought about, in order */
    uint32_t n_queue;
    bool is_stepping;
    struct core_view view; /* after the last step */
    struct peer_watch watch;
    struct check_budget checks;
    struct waste waste;
    struct ignored ignored;
    struct vote_strip strip;
    struct trace trace;
    struct hash traced_qc; /* the newest that it has */

    struct block_pool pool;
    struct hash built_ids[BLOCK_BUNDLES_MAX]; /* of the last BUILD */
    uint32_t n_built;
    struct block_size built;
    struct persister persister;
    struct commit_log log;
    struct waiters *waiters;
    struct past_line past_line;
    struct outbox outbox;
    struct span *spans; /* scratch: bodies of one write, of one frame */
    struct misbehaviour misbehaviour;
    struct syncer sync;
    struct staged_block *staged; /* RANGE_BLOCKS_MAX */
    uint32_t n_staged;
    struct offer_intake offers;
    struct kept_aside kept_aside;
    struct body_requests requests;
    struct reads reads;
    struct reader_proofs proofs;
    struct bucket large_questions;      /* in bytes */
    uint64_t bodies_ms;                 /* when some came last from another validator */
    uint32_t n_serving[VALIDATORS_MAX]; /* reads of the store on a validator's behalf */
    struct serve_budget served;

    struct safety_record *loaded_record; /* of the store, NULL = none */
    struct tip loaded_tip;
    struct hash loaded_roots[EXECUTED_ROOTS]; /* of the newest heights, by height */
    uint8_t *loaded_config;                   /* the tip's proposal, if it changes the validators */
    size_t loaded_config_size;
    uint8_t *loaded_proof;
    size_t loaded_proof_size;
    bool is_load_failed;
    enum safety_start_reason start_reason;
    enum host_kind host; /* how it is run */

    /* Since when the newest certified block is missing, while no peer has committed more; 0: it is
     * not. */
    uint64_t lacking_ms;
    uint64_t committed_ms; /* when a block was last committed; 0: not since the start */
    bool was_pending, was_config_pending;
    uint64_t pending_oldest_ms;
    struct wire_heartbeat beat; /* our last one */
    struct prober prober;
    struct sibling_report siblings;
    enum note_reason timeout_reason; /* of the last timeout: why a term ended */
    struct {
        uint64_t at_ms; /* 0: nobody yet */
        uint32_t leader;
        enum note_reason reason;
    } replaced; /* by the last timeout */
    uint64_t drain_started_ms;
    uint8_t *frame;                     /* FRAME_BYTES_MAX: messages are encoded here */
    uint64_t n_missed[VALIDATORS_MAX];  /* settled blocks without a vote of theirs */
    uint64_t n_dropped[VALIDATORS_MAX]; /* of the bus, as last counted */
    bool was_db_up;
    uint64_t db_grace_ms;  /* for this long, a start waits for its database without logging it */
    uint64_t gauges_ms;    /* when the gauges were last set */
    bool are_gauges_stale; /* something may have changed since */
};

/* setup.c and node.c: what the frame calls. */
enum apm_err node_prefork(void *state, struct service_env *env);
enum apm_err node_start(void *state, struct service_env *env);
void node_turn(void *state, uint64_t now_ms);
uint64_t node_deadline_ms(void *state);
bool node_drain(void *state);
void node_stop(void *state);
void node_reload(void *state);
void node_child_exited(void *state);
void node_health(void *state, struct health *health);
void node_client(void *state, struct span from, struct span frame);
/* Timers and limits from the settings, again after a reload. */
void node_configure(struct node *node);
/* For metrics of single validators, again in each epoch. */
void node_name_validators(struct node *node);
/* Ends the service: a bug of ours, or a failure that cannot be repaired. */
void node_fail(struct node *node, enum apm_err err);
/* Takes a waiting bundle out, and tells its clients, if its signer or nonce is spent, or its
 * signer's share of the ledger. False: it stays. */
bool node_drop_if_useless(struct node *node, const struct hash *id);
extern const struct admin_query node_queries[];

/* mempool_settings.c: the limits of the mempool; set again after a reload and in each epoch. */
struct mempool_limits mempool_settings(const struct node *node);
void node_share_mempool(struct node *node);

/* start.c: from the stored rows to a running core. */
void start_load(struct node *node);

/* act.c: one input to the core, its actions, and the inputs that follow. */
void act_input(struct node *node, struct input *input);
void act_tick(struct node *node);
/* To one validator or TO_ALL. */
void act_send_message(struct node *node, uint32_t to, enum wire_id id, const void *message);
/* Encodes into node->frame; empty when it does not fit (our bug). */
struct span act_encode(struct node *node, enum wire_id id, const void *message);

/* payload.c: bodies of proposed blocks, and the payload of our own. */
void payload_wanted(struct node *node, const struct hash *block);
void payload_build(struct node *node, const struct action *action);
/* So many full blocks hold all that waits. */
uint32_t payload_n_full(const struct node *node);
/* The block's bytes, and its mark in the mempool. */
void payload_forget(struct node *node, const struct hash *block);
/* A body arrived: blocks that waited for it may be complete now. */
void payload_turn(struct node *node, uint64_t now_ms);
uint64_t payload_deadline(const struct node *node);
void payload_ask(struct node *node, uint32_t to, const struct hash *ids, uint32_t n);
/* The body is neither here nor being checked. */
bool payload_lacks(const struct node *node, const struct hash *id);

/* peer.c: frames from the bus, dispatched to the handlers below. */
bool peer_on_bus(void *arg, short revents);
void peer_refuse(struct node *node, uint32_t peer, enum metric_label why, const char *what);
/* It sent a wrong signature or certificate, or wasted the ledger, and does not stay our leader
 * (TIMER 8). */
void peer_forged(struct node *node, uint32_t from);
/* A signature of the peer's is checked. */
void peer_checked(struct node *node, uint32_t from);
/* What another epoch's validators signed cannot be checked: the core hears just that. */
bool peer_is_of_epoch(struct node *node, uint32_t from, uint64_t epoch);

/* One on_<name>() per row of CONSENSUS_MESSAGES; a missing one does not link. `frame` is
 * the whole message as received; `message` borrows from it. */
#define NODE_HANDLER(id, name)                                                                     \
    void on_##name(struct node *node, uint32_t from, const struct wire_##name *message,            \
                   struct span frame);
CONSENSUS_MESSAGES(NODE_HANDLER)
#undef NODE_HANDLER

/* verify.c: from wire messages to what the core may see. False: refused and counted. */
bool verify_qc(struct node *node, uint32_t from, struct span bytes, struct qc *ret_qc);
bool verify_cert(struct node *node, uint32_t from, enum cert_verdict verdict, const char *what);
bool verify_proposal(struct node *node, uint32_t from, const struct wire_proposal *message,
                     struct proposal *ret_proposal);
/* The same without signatures: blocks of our own store, or under a certificate. */
bool verify_proposal_form(const struct node *node, const struct wire_proposal *message,
                          struct proposal *ret_proposal);
/* The author's signature on a block of our epoch, which the block's id does not cover:
 * author_checks_finish() says whether it holds. False: it is no validator's. */
bool verify_author_later(const struct node *node, const struct wire_proposal *message,
                         const struct proposal *proposal);

/* votes.c: what validators signed, for operators. */
void votes_saw(struct node *node, struct rank rank, uint64_t voter);
void votes_committed(struct node *node, const struct wire_header *header,
                     const struct commit_proof *proof);

/* blocks.c: when blocks reached each stage here. */
void blocks_saw_input(struct node *node, const struct input *input);
void blocks_saw_action(struct node *node, const struct action *action);
void blocks_saw_certificate(struct node *node);

/* probe.c: proofs that this validator can still sign and store, and those of the others. */
void probe_turn(struct node *node, uint64_t now_ms);
uint64_t probe_deadline(const struct node *node);
/* The write of a probe begins: whom this node hears. */
uint64_t probe_ask(struct node *node);
void probe_written(struct node *node, uint64_t number, const struct sig *signature);
void probe_send_heartbeat(struct node *node, uint32_t to, const struct wire_heartbeat *heartbeat);
void probe_answer(struct node *node, uint32_t to);
void probe_received(struct node *node, uint32_t from, const struct wire_heartbeat *heartbeat);
/* What this node says of itself. */
enum duty node_duty(const struct node *node);
/* A validator without a new probe for this long does not work. */
uint64_t node_idle_ms(const struct node *node);

/* offer.c: what more than f validators report as committed; 0: they have not. */
uint64_t node_tip_height(const struct node *node);

/* health.c: what this node knows, and the verdict on it. */
/* While it observes. */
const char *node_why_observing(const struct node *node);
#define REPLACED_BYTES 128u
/* "n3, because it was silent": whom the last timeout replaced; NULL: nobody yet. */
const char *node_last_replaced(const struct node *node, char *text, size_t capacity);
enum seat node_seat(const struct node *node);
void node_judge(const struct node *node, struct verdict *ret_verdict);

/* queries.c and status.c: what operators ask over the admin socket. */
/* Unheard for this long: away. */
uint64_t node_silence_ms(const struct node *node);
/* When the validator was last heard, 0 = never: also in the epoch before, until it has had time to
 * speak in this one. */
uint64_t node_seen_ms(const struct node *node, uint32_t validator);
/* Heard from recently. Whether it works is the verdict's matter. */
bool node_is_heard(const struct node *node, uint32_t validator, uint64_t now_ms);
/* A heartbeat or a vote of the leader has come since its term began. */
bool node_is_leader_heard(const struct node *node);
const char *node_name_of(const struct node *node, uint32_t validator);
/* Of a set, a bit each: "n1, n2 and n4"; "nobody". */
void node_names_of(const struct node *node, uint64_t set, char *text, size_t capacity);

#endif
