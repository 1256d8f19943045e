/*
 * keeper - keeps the merged state of the observations, and agrees on anchors with other keepers.
 *
 * The live state is the anchored state, merged with all later records that are here. The keeper
 * reads records from the database after the exchange has stored them. It blocks on that database,
 * so the service gives it a thread. Everything else comes and goes as notes, so tests/exchange runs
 * it too.
 */
#ifndef APM2_KEEPER_KEEPER_H
#define APM2_KEEPER_KEEPER_H

#include "common/pure/event/approval.h"
#include "services/anti-entropy/core/exchange.h"
#include "services/anti-entropy/keeper/cache.h"

#define KEEPER_RECENT 4096u
#define KEEPER_SCHEMAS_MAX 256u
/* How long a node waits for records that an anchor or a proposal names. */
#define KEEPER_LACK_MS 5000u

enum note_kind {
    /* To the keeper. */
    NOTE_CONFIG,  /* `bytes`: a struct keeper_config */
    NOTE_FEED,    /* `id` is durable up to the head `bytes`, if any; `number`: its fork_at */
    NOTE_RETIRED, /* `id` has left the exchange */
    NOTE_FORK,    /* `bytes` and `other` are heads of two histories of `id` */
    /* In both directions. */
    NOTE_PEER,      /* a message from or for the validator `number`, or for EXCHANGE_TO_ALL */
    NOTE_CONSENSUS, /* a message from or for this node's consensus */
    /* From the keeper. */
    NOTE_ALIGN,      /* for exchange_align: `number` is the move, and `bytes` the anchored_feed */
    NOTE_HURRY,      /* peers have records that are needed here */
    NOTE_GAP,        /* this node will never see some records */
    NOTE_STRIKE,     /* the validator `number` has misbehaved; `bytes` says how */
    NOTE_CONFLICT,   /* one with a report, of the kind `bytes` */
    NOTE_OF_SERVICE, /* the first of ../serve/server.h */
};

struct note {
    uint32_t kind;
    uint64_t number, size;
    struct hash id;
    struct span bytes, other;
};

struct keeper_host {
    void *context;
    void (*emit)(void *context, const struct note *note);
    uint64_t (*now_ms)(void *context); /* monotonic */
    uint64_t (*wall_ms)(void *context);
    /* Between two steps of long work. It may merge and read the live state, and give NOTE_FEED. */
    void (*pause)(void *context);
    /* The object of this key may have another value; with an empty key, any object. */
    void (*changed)(void *context, struct span key);
};

struct keeper_config {
    struct hash chain;
    uint32_t n, self; /* `self` may be above the others */
    bool has_anchors; /* the rules allow them */
    uint8_t validators[8 * VALIDATORS_MAX], founders[8 * VALIDATORS_MAX]; /* marks */
    uint32_t n_founders;
    struct key signers[VALIDATORS_MAX];
    struct feed_keys feed_keys; /* present and former ones */
    uint32_t n_schemas;
    struct hash schemas[KEEPER_SCHEMAS_MAX];
    uint64_t cut_bytes_max;
    uint64_t interval_ms, horizon_ms, share, quota;
    uint64_t keep_ms, keep_bytes; /* both 0: all history is kept */
    uint64_t fence;
};

struct kept_feed {
    struct hash id;
    uint64_t author, space; /* marks */
    uint64_t incarnation;
    bool is_telemetry;
    /* As the exchange has it. */
    uint64_t size, fork_at, forked_ms;
    struct hash root;
    size_t head_size;
    uint8_t head[FEED_HEAD_BYTES_MAX];
    bool has_left;
    /* As the manifest has it. */
    struct span anchored; /* empty: it does not */
    uint64_t anchored_size, flags;
    bool is_retired;
    bool is_matched; /* the records here continue the anchored ones */
    bool is_aligned; /* the exchange need not be told again */
    /* In the live state. */
    uint64_t merged, merged_room;
    uint64_t told; /* up to here, changes and conflicts were reported before the last anchor */
    uint64_t stuck_until_ms; /* the next record is damaged */
};

struct manifest {
    struct buf bytes;
    struct hash id;
    struct wire_feed_manifest is;
};

/* The payload of an ObservationsAnchored. */
struct anchor_copy {
    struct buf bytes; /* empty: none */
    struct payload_ObservationsAnchored is;
    struct wire_feed_cut cut;
    struct hash content;
    uint64_t came_ms;
};

struct keeper_peer {
    uint64_t called_ms, called_number;
    struct anchor_copy proposal;
    uint64_t judge_ms;   /* not before */
    struct hash signing; /* its proposal, which consensus is asked to sign */
    bool was_served;     /* for the next anchor */
    uint64_t offered_ms, offered_number, offer_ms;
    struct hash offered;
    struct buf request; /* for entries */
    uint64_t serve_ms;
};

struct round {
    uint64_t number;   /* of the anchor that all this is about */
    uint64_t began_ms; /* 0: nobody has called for it */
    uint64_t call_ms, quorum_ms, propose_ms, end_ms, submit_ms;
    struct anchor_copy own;
    struct approvals signatures;
    uint64_t voted; /* a bit for each validator */
    uint32_t n_refusals, n_failures;
    uint64_t blamed[VALIDATORS_MAX];
};

struct fetch {
    struct manifest target;          /* without bytes: nothing is being fetched */
    struct hash have[ENTRY_BUCKETS]; /* the roots in DRAFT */
    uint32_t bucket;                 /* that is arriving */
    struct merkle_frontier tree;
    uint64_t size;
    struct entry_key last;
    uint32_t peer;
    uint64_t request, deadline_ms, ask_ms;
};

/* Large: to be allocated as zeros, with the first two members set. */
struct keeper {
    struct keeper_host host;
    struct tables *tables;
    struct keeper_config config;
    bool is_loaded;
    uint32_t n_feeds;
    struct kept_feed *feeds[2 * FEEDS_MAX]; /* by id */
    struct manifest base;
    uint64_t adopted_ms, align_ms, progress_ms, scrub_ms;
    bool damaged[ENTRY_BUCKETS];

    struct cache live;
    uint64_t held_due_ms;                                       /* by the wall clock */
    uint64_t merge_ms;                                          /* 0: no record waits */
    struct hash verified[KEEPER_RECENT], merged[KEEPER_RECENT]; /* ids of reports */
    struct buf lost, continued;                                 /* conflicts.c */

    struct cache draft;
    struct manifest drafted;
    struct hash drafted_content;       /* of the anchor that DRAFT holds; zero: none */
    struct buf finals;                 /* keys of the once: values in it, each behind its size */
    uint64_t draft_ms, n_drafted_late; /* how long it took, and what it voided */

    struct anchor_copy ledger; /* the newest there */
    uint64_t ledger_seq, heard_ms, query_ms;
    bool is_irreproducible, is_importing;
    struct fetch fetch;

    uint64_t news_ms;         /* since when records wait for an anchor; 0: none do */
    uint64_t wanted_until_ms; /* somebody waits for an anchor */
    struct round round;
    struct setback {
        uint64_t author;
        uint32_t n; /* proposals that failed for its records */
    } setbacks[VALIDATORS_MAX];
    struct keeper_peer peers[VALIDATORS_MAX];
};

/* ---- keeper.c ---- */

/* After NOTE_CONFIG and the stored feeds, and again with new tables after a failure. */
void keeper_load(struct keeper *keeper);
void keeper_release(struct keeper *keeper);
void keeper_take(struct keeper *keeper, const struct note *note);
/* Returns after how many milliseconds the next turn is due. */
uint64_t keeper_turn(struct keeper *keeper);

uint64_t keeper_now_ms(const struct keeper *keeper);
uint64_t keeper_wall_ms(const struct keeper *keeper);
struct span keeper_validators(const struct keeper *keeper);
/* The bytes of history that retention keeps of one author. */
uint64_t keeper_history_max(const struct keeper *keeper);
/* Drops the note if the tables have failed. */
void keeper_emit(struct keeper *keeper, struct note note);
#define KEEPER_TO_CONSENSUS (EXCHANGE_TO_ALL - 1)
void keeper_send(struct keeper *keeper, uint32_t to, enum wire_id id, const void *message);
void keeper_strike(struct keeper *keeper, uint32_t peer, const char *what);
struct kept_feed *keeper_find(const struct keeper *keeper, const struct hash *id);
/* Known or new. NULL: there are too many. */
struct kept_feed *keeper_feed(struct keeper *keeper, const struct wire_feed_head *head);
/* These copy the bytes. False: they are malformed, and the copy is empty. */
bool manifest_set(struct manifest *manifest, struct span bytes);
bool anchor_copy_set(struct anchor_copy *copy, struct span bytes);
void anchor_payload(const struct payload_ObservationsAnchored *anchor, struct buf *ret_bytes);

/* ---- live.c ---- */

void live_load(struct keeper *keeper);
/* Merges waiting records for about so long. True: the live state is complete. */
bool live_merge(struct keeper *keeper, uint64_t budget_ms);
/* The live state is made again from the records. */
void live_rebuild(struct keeper *keeper);
bool live_verify(struct keeper *keeper, const struct hash *id,
                 const struct wire_signed_report *report);
/* A page of tables_records, cut off before the first damaged or missing one. */
struct table_rows live_records(struct keeper *keeper, const struct hash *feed, uint64_t after,
                               uint64_t last);
/* `recent` holds the ids of reports that this map has seen. */
void live_merge_rows(struct keeper *keeper, struct merge *merge, const struct table_rows *rows,
                     struct hash recent[KEEPER_RECENT]);
struct merge live_settings(const struct keeper *keeper, struct cache *cache);

/* ---- conflicts.c ---- */

void conflicts_displaced(void *context, const struct wire_state_entry *winner,
                         const struct wire_state_entry *loser);
void conflicts_continue(struct keeper *keeper, const struct wire_feed_record *record);
void conflicts_flush(struct keeper *keeper);

/* ---- base.c ---- */

void base_load(struct keeper *keeper);
/* DRAFT holds the state of this manifest. */
void base_adopt(struct keeper *keeper, const struct manifest *next, bool is_fetched);
void base_align(struct keeper *keeper);
void base_scrub(struct keeper *keeper);
void base_edge(const struct kept_feed *feed, struct feed_edge *ret_edge);
/* Sets the roots and sizes of the chosen buckets. */
void base_hash(struct keeper *keeper, enum layer layer, const bool *chosen, struct hash *roots,
               uint8_t *sizes);

/* ---- draft.c ---- */

/* Returns 0 if all records of the cut are here, and otherwise the mark of an author. */
uint64_t draft_lacks(const struct keeper *keeper, const struct wire_feed_cut *cut,
                     bool *ret_may_come);
/* Computes DRAFT and `drafted`, once nothing lacks. False: the records of this author, or with 0
 * the stored entries, do not fit. */
bool draft_make(struct keeper *keeper, const struct anchor_copy *anchor, uint64_t *ret_author);
/* The same, unless it is there already, and true only if it is the state that the anchor names. */
bool draft_confirms(struct keeper *keeper, const struct anchor_copy *anchor, uint64_t *ret_author);

/* ---- follow.c: gets the state of the ledger's anchor, and serves it ---- */

void follow_turn(struct keeper *keeper);
void follow_take(struct keeper *keeper, uint32_t peer, const struct wire_message *message,
                 struct span bytes);
void follow_news(struct keeper *keeper, const struct wire_anchor_news *news);
void follow_survey(struct keeper *keeper);
bool follow_is_behind(const struct keeper *keeper);
/* True if the next anchor may build on this node's anchored state. */
bool follow_is_current(const struct keeper *keeper);
/* For a backup. False: the ledger does not vouch for the manifest, or the rows are wrong. */
bool follow_import_manifest(struct keeper *keeper, struct span bytes);
bool follow_take_rows(struct keeper *keeper, struct span rows);

/* ---- round.c: when to propose and to sign; propose.c and judge.c: what ---- */

#define ROUND_TURN_MS 2000u
/* After so many, a proposal leaves out all records of the author. */
#define SETBACKS_MAX 12u
void round_turn(struct keeper *keeper);
void round_take(struct keeper *keeper, uint32_t peer, const struct wire_message *message);
void round_signed(struct keeper *keeper, const struct wire_anchor_vote *vote);

bool propose_has_news(const struct kept_feed *feed);
bool propose_may_retire(const struct keeper *keeper);
void propose_set_back(struct keeper *keeper, uint64_t author);
/* Makes round.own. */
bool propose(struct keeper *keeper, bool are_all_here);

enum judgement { JUDGED_GOOD, JUDGED_EARLY, JUDGED_BAD };
enum judgement judge_proposal(struct keeper *keeper, uint32_t peer, uint64_t *ret_author);
struct horizon_facts judge_horizon_facts(struct keeper *keeper, const struct wire_feed_cut *cut);

#endif
