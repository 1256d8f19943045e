/*
 * status - what operators see of this validator: its health, the answers to their queries, gauges,
 * and the log lines for the core's notes.
 *
 * It reads most other parts and keeps only what no decision of the protocol depends on. Every query
 * is answered from memory, without a quorum and without the database.
 */
#ifndef APM2_CONSENSUS_STATUS_H
#define APM2_CONSENSUS_STATUS_H

#include <jansson.h>

#include "common/platform/os/disk_watch.h"
#include "common/platform/service/service.h"
#include "common/pure/health/growth.h"
#include "common/pure/health/verdict.h"
#include "services/consensus/catchup/sync.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/commit/persist.h"
#include "services/consensus/core/safety_start.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/epochs/epochs.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/peers/chain_sizes.h"
#include "services/consensus/peers/ignored.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/pruning/pruner.h"
#include "services/consensus/query/query.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/signer/signer.h"
#include "services/consensus/states/states.h"
#include "services/consensus/status/trace.h"
#include "services/consensus/status/vote_strip.h"
#include "services/consensus/store/block_pool.h"
#include "services/consensus/store/store.h"

/* What the metrics exporter, which asks all services of this node, says about the others. */
struct sibling_report {
    uint64_t heard_ms; /* 0: never */
    struct health_reports reports;
    uint32_t n;
    struct sibling_state {
        char name[32];
        bool is_up, is_ready;
        char detail[REASON_BYTES];
    } services[SERVICES_MAX];
};

/* What `apm2 ledger verify-chain` has found. Times are of the wall clock; 0: never. */
struct verified {
    struct hash chain;
    uint64_t since_ms;   /* when this node began to note it */
    uint64_t whole_ms;   /* the last check that found no damage */
    uint64_t damaged_ms; /* the last check, if it found damage */
    uint64_t height;     /* the first bad one then, or else the last that was checked */
};

/* The folders whose disks are tried. */
enum place {
    PLACE_KEYS,
    PLACE_DATA,
    PLACE_STATES,
    PLACE_ARCHIVE,
    PLACE_RUN,
    PLACE_DATABASE,
    PLACES
};

struct disk_use {
    uint64_t asked_ms, asked_height; /* when the database was last asked for its size */
    uint64_t n_answers;
    struct growth growth;
};

struct lines {
    struct chain_sizes sizes;
    struct progress progress;
    struct line_facts own;
    struct flaps lags; /* the times that this node fell behind while blocks were arriving */
    uint64_t last_bytes_per_s;
    uint64_t sampled_ms;
    bool has_received;         /* a part of a large message, since the last sample */
    bool was_behind, had_news; /* at the last sample */
};

struct status {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    struct driver *driver;
    const struct replica *replica;
    const struct mempool *mempool;
    struct block_pool *pool;
    struct store *store;
    const struct signer *signer;
    const struct commit_log *log;
    struct peers *peers;
    const struct ignored *ignored;
    const struct persister *persister;
    const struct clients *clients;
    const struct epochs *epochs;
    const struct states *states;
    const struct pruner *pruner;
    const struct syncer *sync;

    enum host_kind host; /* how the node is run */
    enum safety_start_reason start_reason;
    uint64_t started_from;  /* the height of the state that the start loaded; 0: genesis */
    uint64_t stored_height; /* up to which the start replays */
    struct verified verified;
    struct blocking_call *keeping_verified;
    struct sibling_report siblings;
    struct crash_facts crashes[SERVICES_MAX];
    uint64_t crashes_due_ms; /* when they are read again */
    /* Since when the newest certified block is missing, while no peer has committed more; 0: it is
     * not. */
    uint64_t lacking_ms;
    bool is_greeting_taken; /* another program has the greeting port */
    bool was_db_up;
    uint64_t db_grace_ms; /* until then the start waits for its database without logging it */

    enum note_reason timeout_reason; /* of the last timeout: why a term ended */
    struct {
        uint64_t at_ms; /* 0: nobody yet */
        uint32_t leader;
        enum note_reason reason;
    } replaced; /* by the last timeout */

    struct lines lines;
    struct disk_use disk;
    struct disk_watch disks[PLACES];
    uint64_t keys_missing_at_start;
    bool has_data_disk_failed; /* it has refused writes, and taken none since */
    struct vote_strip strip;
    uint64_t started_ms;
    uint64_t last_voters; /* as in struct facts */
    uint64_t refused_ms;  /* when this node last refused a proposal; 0: never */
    struct trace trace;
    struct hash traced_qc; /* the newest that the trace has */
    uint64_t gauges_ms;    /* when the gauges were last set */
    bool are_gauges_stale; /* something may have changed since */
};

/* ---- health.c: what this node knows, and the verdict on it ---- */

void status_start(struct status *status);
/* What the start found when it compared safety file and database. */
void status_note_start(struct status *status, enum safety_start_reason reason);
void status_turn(struct status *status, uint64_t now_ms);
/* What this node says of itself in its heartbeats. */
enum duty status_duty(const struct status *status);
/* Whether the validator has yet to execute a block that was committed `age_ms` ago. Until then it
 * cannot vote (VOTE 5, VOTE 8). */
bool status_lags(const struct status *status, uint32_t validator, uint64_t age_ms);
/* This node is too late to count as working. */
bool status_is_behind(const struct status *status);
enum node_role status_role(const struct status *status);
void status_judge(const struct status *status, struct verdict *ret_verdict);
/* Cheaper, for callers that need only `working`, `n_working` and `quorum` of the verdict. */
void status_judge_work(const struct status *status, struct verdict *ret_verdict);
void status_health(const struct status *status, struct health *health);
/* Only while it observes. */
const char *status_why_observing(const struct status *status);
#define REPLACED_BYTES 128u
/* "n3, because it was silent": whom the last timeout replaced; nullptr: nobody yet. */
const char *status_last_replaced(const struct status *status, char *text, size_t capacity);

/* ---- notices.c ---- */

/* A list of {"subject", "text", "command"}. Notices do not change the health. */
json_t *notices_json(const struct status *status);
void notice_add(json_t *notices, const char *subject, const char *text, const char *command);

/* ---- disk_use.c ---- */

void disk_use_turn(struct status *status, uint64_t now_ms);
json_t *disk_use_json(const struct status *status);

/* ---- lines.c: catching up, narrow lines and lost long packets ---- */

void lines_turn(struct status *status, uint64_t now_ms);
/* Each frame of a peer, also one that this node has no time for. */
void lines_saw_frame(struct status *status, uint32_t from, enum wire_id id, size_t size);
/* Only if the heartbeat shows that its sender is behind. */
void lines_tell_backlog(struct status *status, uint32_t to, const struct wire_heartbeat *heartbeat);
void lines_take_backlog(struct status *status, uint32_t from, const struct wire_backlog *backlog);
void lines_take_report(struct status *status, uint32_t from, const struct wire_line_report *report);
struct line_facts lines_describe(const struct status *status, uint32_t i, uint64_t now_ms);
/* How this node catches up; null: it is not behind. */
json_t *lines_json(const struct status *status);

/* ---- ports.c ---- */

void ports_turn(struct status *status, uint64_t now_ms);
void ports_describe(const struct status *status, uint32_t i, struct port_state ports[PORT_KINDS]);
/* {"consensus": "works", ...} */
json_t *ports_json(const struct status *status, uint32_t i);

/* ---- storage.c: the disks, the signer and the database ---- */

void storage_start(struct status *status);
/* Also if it was never started. */
void storage_stop(struct status *status);
void storage_turn(struct status *status, uint64_t now_ms);
void storage_report(const struct status *status, struct health_reports *reports);
bool storage_is_signer_hanging(const struct status *status);
/* For consensus' next run, and for those who find it down. */
void storage_note_signer_end(const struct service_env *env, bool has_hung, const char *detail);
void storage_note_database_end(const struct status *status);

/* ---- gauges.c ---- */

/* Returns whether it has set the gauges, which it does once a second at most. */
bool gauges_turn(struct status *status, uint64_t now_ms);
uint64_t gauges_deadline(const struct status *status);
/* For the metrics of single validators, again in each epoch. */
void gauges_name_validators(struct status *status);

/* ---- saved.c: the saved states; verified.c: the last check of the old blocks ---- */

void saved_add_json(const struct status *status, json_t *body);
void saved_add_notice(const struct status *status, json_t *notices);
void saved_set_gauges(const struct status *status);
enum apm_err query_states(const struct status *status, struct query_args *args,
                          struct buf *ret_body);

void verified_start(struct status *status);
void verified_add_json(const struct status *status, json_t *body);
void verified_set_gauges(const struct status *status);
enum apm_err query_verified(struct status *status, struct query_args *args, struct buf *ret_body);

/* ---- notes.c: actions of the core that only inform ---- */

void notes_take(struct status *status, const struct action *action);
void notes_accuse(struct status *status, const struct action *action);
void notes_forgotten(struct status *status, const struct hash *block);

/* ---- votes.c: who votes, and who does not ---- */

/* A verified vote or commit vote, our own included. */
void votes_saw(struct status *status, struct rank rank, uint64_t voter);
void votes_sent_commit_vote(struct status *status, struct rank rank);
/* `proof` is nullptr for a block that was committed as an ancestor. */
void votes_committed(struct status *status, const struct wire_header *header,
                     const struct commit_proof *proof);
void votes_enter_epoch(struct status *status);

/* ---- blocks.c: when each block reached each stage ---- */

void blocks_saw_input(struct status *status, const struct input *input);
void blocks_saw_action(struct status *status, const struct action *action);
/* After each step of the core. */
void blocks_saw_certificate(struct status *status);

/* ---- queries ---- */

enum apm_err query_status(const struct status *status, struct query_args *args,
                          struct buf *ret_body);
enum apm_err query_validators(const struct status *status, struct query_args *args,
                              struct buf *ret_body);
enum apm_err query_roots(const struct status *status, struct query_args *args,
                         struct buf *ret_body);
enum apm_err query_votes(const struct status *status, struct query_args *args,
                         struct buf *ret_body);
enum apm_err query_trace(const struct status *status, struct query_args *args,
                         struct buf *ret_body);
enum apm_err query_why(const struct status *status, struct query_args *args, struct buf *ret_body);
enum apm_err query_siblings(struct status *status, struct query_args *args, struct buf *ret_body);
enum apm_err query_transfer(struct status *status, struct query_args *args, struct buf *ret_body);

/* ---- clocks.c ---- */

/* How far the newest block's time is ahead of the validators' wall clocks. */
uint64_t status_ahead_ms(const struct status *status);
enum apm_err query_block_time(const struct status *status, struct query_args *args,
                              struct buf *ret_body);
enum apm_err query_made_ahead(const struct status *status, struct query_args *args,
                              struct buf *ret_body);
enum apm_err query_accept_clock(struct status *status, struct query_args *args,
                                struct buf *ret_body);

#endif
