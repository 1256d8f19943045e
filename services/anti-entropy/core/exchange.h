/*
 * exchange - which observations this node asks for, believes and gives away: digest, frontier,
 * want, chunk.
 *
 * exchange_step takes one input and returns an ordered list of actions. Equal state and input
 * give equal actions. No clock, allocation, randomness or I/O inside. The node executes the
 * actions with sockets and a database, the simulator (tests/exchange) with fakes.
 *
 * One exchange with each peer at a time, and each feed from one peer at a time. Every request has
 * a deadline, which is put off while its peer is delivering. What is not answered completely by
 * then is asked of another peer. If the first one is still sending, it is only *late*: its records
 * are taken unless another peer has been asked for them. What is requested is computed from what is
 * here, never from what a peer said earlier.
 *
 * Spans in an input are borrowed for the step and until its actions are done. What an action
 * points to stays good until the next step.
 */
#ifndef APM2_ANTI_ENTROPY_EXCHANGE_H
#define APM2_ANTI_ENTROPY_EXCHANGE_H

#include "common/pure/base/err.h"
#include "services/anti-entropy/core/feeds.h"
#include "common/pure/fetch/senders.h"
#include "common/pure/fetch/strikes.h"
#include "common/pure/observe/cut.h"

#define EXCHANGE_CREDIT (1u * MIB)
#define EXCHANGE_CREDIT_MAX (4u * MIB) /* what is served, whatever a peer grants */
#define EXCHANGE_PERIOD_MIN_MS 1000u
#define EXCHANGE_PERIOD_MAX_MS 30000u
#define EXCHANGE_MEET_MS 3000u

/* In a chunk's `is_last`. */
enum chunk_end { CHUNK_GOES_ON, CHUNK_LAST, CHUNK_UNREADABLE };

/* ---- what comes in ---- */

enum exchange_input_kind {
    EXCHANGE_TICK, /* nothing but the time: due at exchange_deadline_ms */
    EXCHANGE_DIGEST,
    EXCHANGE_FRONTIER,
    EXCHANGE_WANT,
    EXCHANGE_CHUNK,
    EXCHANGE_UNSENT,  /* a request to `from` did not leave: not connected */
    EXCHANGE_WRITTEN, /* records that moved a feed's edge are durable */
    EXCHANGE_READ,    /* what EXCHANGE_DO_READ asked for */
    EXCHANGE_IMPORT,  /* a `chunk` of a backup, for a feed that is not asked for */
    EXCHANGE_HURRY,   /* peers have records that are needed here */
};

struct exchange_input {
    enum exchange_input_kind kind;
    uint64_t now_ms;    /* monotonic */
    bool is_store_up;   /* it answers */
    bool has_room;      /* it takes another chunk */
    uint64_t share_max; /* the setting author_share */
    struct senders senders;
    uint32_t from; /* the peer */
    union {
        const struct wire_digest *digest;
        const struct wire_frontier *frontier;
        const struct wire_want *want;
        const struct wire_chunk *chunk;
        struct {
            struct feed *feed;
            const struct feed_edge *edge; /* as it was with these records */
            struct span head;
        } written;
        struct {
            enum apm_err err; /* OK, NOT_FOUND, or the database is away */
            uint64_t from_seq, to_seq;
            struct span records, head;
        } read;
    };
};

/* ---- what goes out ---- */

#define EXCHANGE_TO_ALL UINT32_MAX

enum exchange_action_kind {
    EXCHANGE_DO_SEND,   /* `message` to `peer` */
    EXCHANGE_DO_READ,   /* a chunk for `peer`; then EXCHANGE_READ */
    EXCHANGE_DO_WRITE,  /* records that were checked; then EXCHANGE_WRITTEN */
    EXCHANGE_DO_ACCUSE, /* `peer` got a strike */
    EXCHANGE_DO_FORK,   /* the author signed two roots: to be kept, with feed->durable.fork_at */
    EXCHANGE_DO_SEAL,   /* others have more of our own feed: we continue in a new one */
    EXCHANGE_DO_REFUSE, /* the author's share is full: no more of this feed is fetched */
};

struct exchange_action {
    enum exchange_action_kind kind;
    uint32_t peer;
    struct feed *feed; /* READ: by `id` instead */
    union {
        struct wire_message message;
        struct {
            struct hash id;
            uint64_t from_seq;
        } read;
        struct {
            uint64_t first_seq;
            uint32_t n;
            struct span records, head;
        } write; /* feed->edge stands behind them */
        struct {
            enum strike_reason reason;
            const char *what;
        } accuse;
        uint64_t others_have;   /* SEAL */
        struct span other_head; /* FORK */
    };
};

/* A step never needs more. Those about feeds wait for another step if there are too many. */
#define EXCHANGE_ACTIONS_MAX (4u * VALIDATORS_MAX)

struct exchange_actions {
    uint32_t n;
    struct exchange_action list[EXCHANGE_ACTIONS_MAX];
};

/* ---- state ---- */

enum pull_state { PULL_IDLE, PULL_ASKED, PULL_FETCHING };

/* A peer's records do not continue what is here, although their author signed them: either the
 * author signed two histories, or the peer lies. The peer's records from the first one on show
 * which. */
struct dispute {
    struct feed *feed; /* nullptr: none */
    uint64_t size;     /* where this node stands */
    struct hash root;
    struct feed_edge edge; /* of the peer's records so far */
    bool is_other;         /* they had another root at that size */
    bool is_from_anchor;   /* `edge` began there, because peers may have dropped what is before */
};

/* What this node asks of one peer. */
struct pull {
    enum pull_state state;
    uint64_t request;
    uint64_t asked_ms, deadline_ms;
    uint64_t received;
    bool is_waiting;    /* for room in the store */
    bool is_late;       /* its feeds may be requested from other peers */
    bool is_useful;     /* this exchange brought records */
    struct hash after;  /* the page of the frontier asked for; zero: the first */
    struct hash digest; /* of that page here, when it was asked for */
    struct hash next;   /* the page after it */
    uint32_t n_theirs;
    struct feed_position theirs[FRONTIER_HEADS_MAX]; /* as its verified heads say */
    struct dispute dispute;
    uint8_t run_bytes[WANT_RUNS_MAX][64]; /* of the want under way */
    struct span runs[WANT_RUNS_MAX];
};

/* What one peer asks of this node: one want at a time, a newer one replaces it. */
struct serving {
    bool is_active;
    bool is_reading;
    bool is_replaced; /* the read under way is of an older want */
    bool has_dropped; /* some of the wanted records are below their floor */
    uint64_t request;
    uint64_t credit;
    uint32_t n_runs;
    uint32_t at; /* the run being served */
    struct wire_feed_run runs[WANT_RUNS_MAX];
    /* Its digest and ours when they last differed: the same two again are no news. */
    struct hash met_theirs, met_ours;
};

/* Whose records are believed. Names are borrowed. */
struct exchange_author {
    struct span name;
    struct key key;
};

struct exchange_config {
    struct hash chain;
    uint64_t epoch;
    uint32_t self; /* may stand behind the others: not a validator */
    uint32_t n;
    struct exchange_author authors[VALIDATORS_MAX];
    const struct feed_keys *ever; /* borrowed; nullptr: nobody had another key */
    uint64_t seed;
    bool has_reports; /* the rules 4 are in force */
};

/* Large, and mostly untouched: to be allocated as zeros. May not be moved. */
struct exchange {
    struct exchange_config config;
    struct feeds feeds;
    struct strikes strikes;
    struct pull pulls[VALIDATORS_MAX];
    struct serving servings[VALIDATORS_MAX];
    uint64_t last_request;
    uint64_t due_ms;      /* the next unprompted question */
    uint64_t period_ms;   /* rises while there is nothing to fetch */
    uint64_t announce_ms; /* heads that moved are told then */
    uint32_t next_peer;
    uint32_t n_untried;    /* peers that this question may still go to */
    uint32_t n_quiet;      /* exchanges in a row that brought nothing */
    uint64_t converged_ms; /* when an exchange last ended equal; 0: never */
    uint64_t random;
    uint64_t ticked_ms;
    uint64_t began_ms; /* the first step; 0: none yet */
    uint64_t met;      /* whose whole frontier came since then, a bit each */
    bool has_met_all;  /* or waited long enough */
    /* Scratch of one step. */
    const struct exchange_input *input;
    struct exchange_actions *actions;
    struct span heads[FRONTIER_HEADS_MAX];
    struct feed_position positions[FEEDS_MAX];
};

/* On zeros. Feeds as stored are added before the first step. */
void exchange_init(struct exchange *exchange, const struct exchange_config *config);

/* Other validators: the last ones may come or go, and all may have other keys. */
void exchange_follow(struct exchange *exchange, const struct exchange_config *config);

void exchange_step(struct exchange *exchange, const struct exchange_input *input,
                   struct exchange_actions *ret_actions);

/* May this node add to its own feeds? If its database was restored from a backup, others have more
 * of them, and two histories would begin. So it first asks everybody. As somebody who does not
 * answer may have more, new feeds are begun after EXCHANGE_MEET_MS. */
bool exchange_may_write(const struct exchange *exchange);

/* May this feed be fetched anew without losing anything? Since `since_ms` a peer has had all that
 * is here, and nothing of the feed is on its way. */
bool exchange_may_forget(const struct exchange *exchange, const struct feed *feed,
                         uint64_t since_ms);
/* The stored records beyond this edge, which `head` covers, are damaged. They are fetched again. */
void exchange_refetch(struct exchange *exchange, struct feed *feed, const struct feed_edge *edge,
                      struct span head);
/* The same for all its records. */
void exchange_forget(struct exchange *exchange, struct feed *feed);

/* ---- align.c: what an anchor means for a feed ---- */

enum align_move {
    ALIGN_KEEP,   /* its records continue the anchored ones */
    ALIGN_AWAIT,  /* it is shorter, and peers may still have the rest */
    ALIGN_JUMP,   /* it goes on from the anchor, without the history up to there */
    ALIGN_FORGET, /* it is fetched from its beginning */
    ALIGN_RETIRE,
    ALIGN_FORKED, /* a proposal had a signed head of another history */
};

struct alignment {
    enum align_move move;
    struct hash id;
    uint64_t size;        /* of the feed when the move was chosen; FORKED: of that head */
    struct span anchored; /* an anchored_feed record; RETIRE, FORKED: none */
};

/* Returns the feed if its stored form has to follow. A feed that is in use waits for a repetition.
 * After RETIRE, the caller removes the feed. */
struct feed *exchange_align(struct exchange *exchange, const struct alignment *alignment);

/* When the next TICK is due. UINT64_MAX: never. */
uint64_t exchange_deadline_ms(const struct exchange *exchange, bool is_store_up);

#endif
