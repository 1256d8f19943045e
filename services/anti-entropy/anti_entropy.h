/*
 * anti_entropy - one node's anti-entropy: its feeds, the exchange with the other nodes, the
 * local socket, and catching up for its consensus.
 *
 * Private to services/anti-entropy. One thread runs all of it but keeper/ and serve/.
 * The way of a peer's record: bus → wire_decode → core → act.c → store → core.
 * The way of a local one: local_api.c → observation_writer.c → store → core → peers.
 * core/ decides about observations; each other file touches the state of others only through these
 * functions. Misbehaviour of a peer is counted as a strike (strikes.h) and never aborts.
 */
#ifndef APM2_ANTI_ENTROPY_H
#define APM2_ANTI_ENTROPY_H

#include "common/platform/keys/membership.h"
#include "common/platform/net/bus.h"
#include "common/platform/service/service.h"
#include "common/pure/base/hlc.h"
#include "services/anti-entropy/block_fetcher.h"
#include "services/anti-entropy/core/exchange.h"
#include "services/anti-entropy/feed_audit.h"
#include "services/anti-entropy/hour_tally.h"
#include "services/anti-entropy/ledger_copy.h"
#include "services/anti-entropy/ledger_diff.h"
#include "services/anti-entropy/observation_writer.h"
#include "services/anti-entropy/range.h"
#include "services/anti-entropy/registry_relay.h"
#include "services/anti-entropy/store.h"
#include "services/anti-entropy/keeper_link.h"
#include "services/anti-entropy/relayed.h"

/* Questions about the ledger that one peer may have under way. */
#define SERVE_LEDGER_MAX 2u
/* How far this node's own feeds may be ahead of its clock, after that was set back. Observations
 * are seen late by as much. Beyond it new feeds are begun, of which there is a limited number. */
#define OWN_AHEAD_MAX_MS 2000u

struct anti_entropy {
    struct service_env *env;
    struct genesis *genesis;
    struct ledger *ledgers;         /* the names of all namespaces; nothing else in it is used */
    struct membership_view members; /* in force; this node itself may stand behind them */
    uint32_t self;
    struct sign_pair feed_key;
    struct zap *zap;
    struct bus *bus;
    struct store *store;
    bool is_loaded;
    bool was_up;
    struct hlc clock;
    struct exchange exchange;
    struct exchange_actions actions; /* of its newest step */
    struct observation_writer writer;
    struct serving_peer {
        struct anti_entropy *entropy;
        uint32_t peer;
        uint32_t n_ledger; /* its questions about the ledger under way */
    } servings[VALIDATORS_MAX];
    struct range_line ranges[VALIDATORS_MAX];
    struct block_fetcher fetcher;
    struct ledger_diff diff;
    struct ledger_copy copy;
    struct registry_relay relay;
    struct feed_audit audit;
    struct keeper_link link;
    struct relayed relayed;
    uint64_t shares_ms; /* when the full shares were last counted */
    struct anti_entropy_counts {
        uint64_t records_in, records_out;
        uint64_t bytes_in, bytes_out; /* of records and blocks */
    } counts;
    struct hour_tally conflicts;
    uint8_t *frame; /* FRAME_BYTES_MAX: messages are encoded here */
};

/* setup.c: the validators are others now. */
void anti_entropy_follow(struct anti_entropy *entropy);

/* setup.c and anti_entropy.c: what the service frame calls. */
enum apm_err anti_entropy_start(void *state, struct service_env *env);
void anti_entropy_turn(void *state, uint64_t now_ms);
uint64_t anti_entropy_deadline_ms(void *state);
bool anti_entropy_drain(void *state);
void anti_entropy_stop(void *state);
void anti_entropy_health(void *state, struct health *health);
extern const struct admin_query anti_entropy_queries[];

const char *anti_entropy_name_of(const struct anti_entropy *entropy, uint32_t validator);
/* The validator of this name; n_validators: none. */
uint32_t anti_entropy_index_of(const struct anti_entropy *entropy, struct span name);
/* Encodes into entropy->frame. */
struct span anti_entropy_encode(struct anti_entropy *entropy, enum wire_id id, const void *message);
bool anti_entropy_send(struct anti_entropy *entropy, uint32_t to, enum wire_id id,
                       const void *message);
/* Bytes that came from peers (in) or went to them. */
void anti_entropy_count_in(struct anti_entropy *entropy, uint64_t bytes);
void anti_entropy_count_out(struct anti_entropy *entropy, uint64_t bytes);
/* Counts a strike, names the peer in the log, and sends it no requests for a while. */
void anti_entropy_strike(struct anti_entropy *entropy, uint32_t peer, enum strike_reason reason,
                         const char *what);
/* The second half of it: one that the core has counted. */
void anti_entropy_report_strike(struct anti_entropy *entropy, uint32_t peer,
                                enum strike_reason reason, const char *what);

/* A batch is durable: the conflicts that came with it are counted, once. */
void anti_entropy_count_conflicts(struct anti_entropy *entropy, const struct batch *batch);
void anti_entropy_add_conflicts(struct anti_entropy *entropy, enum metric_label kind, uint64_t n);
/* Those of the last hour, which the process before this one counted. */
void anti_entropy_recall_conflicts(struct anti_entropy *entropy);

/* The feed that this node writes in a namespace, made if it has none. NULL: too many. */
struct feed *anti_entropy_own_feed(struct anti_entropy *entropy, struct span space);
/* Its history, or for telemetry its entries in the state if those take more. */
uint64_t anti_entropy_share_used(const struct anti_entropy *entropy, uint32_t validator,
                                 enum feed_share share);
/* Is this share of a validator too full for an observation of the largest size? */
bool anti_entropy_is_share_full(const struct anti_entropy *entropy, uint32_t validator,
                                enum feed_share share);

/* local_api.c: messages from the local socket. */
void door_client(void *state, struct span from, struct span frame);

/* peer.c: frames from the bus, dispatched to the handlers below. */
bool peer_on_bus(void *arg, short revents);
#define ENTROPY_HANDLER(id, name)                                                                  \
    void on_##name(struct anti_entropy *entropy, uint32_t from, const struct wire_##name *message);
DATA_MESSAGES(ENTROPY_HANDLER)
ENTROPY_HANDLER(0, range_request)
ENTROPY_HANDLER(0, range)
ENTROPY_HANDLER(0, pruned)
#undef ENTROPY_HANDLER

/* act.c: one input for the core, its time and surroundings filled in, and what follows from it. */
void exchange_take(struct anti_entropy *entropy, struct exchange_input *input);
/* Why the record is held for good, whoever wrote it; and the same for all of a batch. */
enum feed_held anti_entropy_held(void *entropy, const struct wire_feed_record *record);
void anti_entropy_mark_held(struct anti_entropy *entropy, struct batch *batch);
/* The batch is durable. */
void exchange_written(struct anti_entropy *entropy, const struct batch *batch);

/* The feed has just been marked as forked, because of this head. */
void anti_entropy_report_fork(struct anti_entropy *entropy, struct feed *feed,
                              struct span other_head);

#endif
