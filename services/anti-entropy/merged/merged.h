/*
 * merged - the merged state of the observations, and the feeds that it is made from.
 *
 * The state has three layers. The base is the state of the last adopted anchor (base.h). The live
 * layer adds all later records that are here (live.h), and the draft is the state of a possible
 * next anchor (draft.h). Records are read from the database after the event loop has stored them.
 * Those reads block, so all of this runs on the worker thread.
 */
#ifndef APM2_ANTI_ENTROPY_MERGED_H
#define APM2_ANTI_ENTROPY_MERGED_H

#include "services/anti-entropy/agreement/view.h"
#include "services/anti-entropy/channel/message.h"
#include "services/anti-entropy/merged/anchor_copy.h"
#include "services/anti-entropy/merged/backlog.h"

#define MERGED_LACK_MS RECORDS_WAIT_MS
#define MERGED_SHARED_MS 2000u
#define MERGED_TENANT_HINTS 4096u
#define MERGED_CHANGING_TEXT "this node is moving to another anchored state"

struct merged_host {
    void *context;
    void (*emit)(void *context, const struct to_loop *message);
    uint64_t (*now_ms)(void *context); /* monotonic */
    uint64_t (*wall_ms)(void *context);
    /* Between two steps of long work. It may merge and read the live state, and take news of feeds.
     */
    void (*pause)(void *context);
    /* The object of this key may have another value; with an empty key, any object. */
    void (*changed)(void *context, struct span key);
};

struct merged_feed {
    struct hash id;
    uint64_t author, space; /* as hash64 */
    char space_name[ID_BYTES_MAX + 1];
    uint64_t incarnation;
    bool is_telemetry;
    bool is_premature; /* its namespace does not exist yet, so its records wait */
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
    struct feed_jobs jobs;
    uint64_t read;       /* up to here, records have been put into the backlog */
    uint64_t merged;     /* up to here, all are merged */
    uint64_t own_merged; /* the last merged record that is no report */
    uint64_t merged_room;
    uint64_t shown; /* up to here, reads may have seen them before the last anchor or start */
    uint64_t told;  /* up to here, changes and conflicts were reported before the last anchor */
    uint64_t stuck_until_ms; /* the next record is damaged */
};

/* Large: to be allocated as zeros, with the first two members set. */
struct merged_state {
    struct merged_host host;
    struct tables *tables;
    struct worker_config config;
    bool is_loaded;
    struct joint_spaces joint; /* as the ledger has them */
    uint64_t joint_ms;         /* when they last changed */
    uint32_t n_feeds;
    struct merged_feed *feeds[2 * FEEDS_MAX]; /* by id */
    struct manifest base;
    uint64_t adopted_ms, align_ms, progress_ms, scrub_ms;
    uint64_t delivered_ms; /* when a peer was last known to be delivering */
    uint64_t n_adopted;    /* since the start */
    bool damaged[ENTRY_BUCKETS];

    struct cache live;
    struct slicer slicer;
    struct backlog backlog;
    struct verified_reports verified;
    struct entry_key released; /* for merge_release_waiting */
    struct entry_key restored; /* for pending_show_own */
    bool is_restoring;         /* that has not ended since the live state was loaded */
    struct tenant_hint {
        struct key key;
        uint64_t tenant;
    } tenant_hints[MERGED_TENANT_HINTS];
    uint64_t merge_ms; /* when to read the feeds' new records; 0: there are none */
    uint64_t written_ms;
    /* No removal, and no write, that this node has admitted or read has a higher stamp. */
    uint64_t newest_removal, newest_write;
    uint64_t shared_until_ms; /* until then, a reader or a second tenant is likely to come */
    /* What the live state has taken since it was loaded. The next draft takes about as much. */
    uint64_t unanchored_work, unanchored_ms;
    uint32_t next_feed;
    bool is_adopting;           /* the base is not durable yet */
    bool is_changing;           /* the live state may be neither read nor merged */
    bool has_shown_too_little;  /* so what is merged again is news to watchers */
    struct buf lost, continued; /* conflicts.c */

    struct cache draft;
    struct manifest drafted;
    struct hash drafted_content;       /* of the anchor that DRAFT holds; zero: none */
    struct buf finals;                 /* keys of the once: values in it, each behind its size */
    uint64_t draft_ms, n_drafted_late; /* how long it took, and what it voided */
    bool has_draft_cut_short;          /* as in struct merge */

    uint64_t expiry_ms; /* the horizon from which something can be forgotten; UINT64_MAX: nothing */
    bool is_short_of_room; /* since the last anchor, a write was refused for a quota or the share */
    uint64_t lag_ms;       /* the age of the oldest report that waits to be merged */
};

void merged_release(struct merged_state *state);

uint64_t merged_now_ms(const struct merged_state *state);
uint64_t merged_wall_ms(const struct merged_state *state);
struct span merged_validators(const struct merged_state *state);
/* 0 if this node is no validator. */
uint64_t merged_own_hash64(const struct merged_state *state);
/* An empty cache, whose scans let the host pause. */
struct cache merged_cache(const struct merged_state *state, enum layer layer);
/* Deletes the rows of DRAFT, or the hidden ones of LIVE, and lets the host pause in between. */
void merged_clear(struct merged_state *state, enum layer layer);
/* Prepares a merge onto the anchored state, by the rules that the cache's layer has. */
void merged_begin_slicer(struct merged_state *state, struct cache *cache,
                         struct slicer *ret_slicer);
/* The bytes of history that retention keeps of one author. */
uint64_t merged_history_max(const struct merged_state *state);
/* Drops the message if the tables have failed. */
void merged_emit(struct merged_state *state, struct to_loop message);
#define MERGED_TO_CONSENSUS (EXCHANGE_TO_ALL - 1)
void merged_send(struct merged_state *state, uint32_t to, enum wire_id id, const void *message);
void merged_strike(struct merged_state *state, uint32_t peer, const char *what);
struct merged_feed *merged_find(const struct merged_state *state, const struct hash *id);
/* Known or new. nullptr: there are too many. */
struct merged_feed *merged_feed(struct merged_state *state, const struct wire_feed_head *head);
/* Whether records that have been missing since then are still worth waiting for. */
bool merged_may_still_come(const struct merged_state *state, uint64_t since_ms);
void merged_take_config(struct merged_state *state, const struct worker_config *config);
void merged_take_feed(struct merged_state *state, const struct durable_feed *durable);
/* True if the feed has records that a later anchor can take. */
bool merged_has_news(const struct merged_feed *feed);
/* A page of tables_records, cut off before the first damaged or missing one. */
struct table_rows merged_records(struct merged_state *state, const struct hash *feed,
                                 uint64_t after, uint64_t last);

#endif
