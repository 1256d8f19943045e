/*
 * message - what the event loop and the worker thread tell each other. They share nothing else.
 *
 * A sender's message borrows its bytes. The channel passes on a copy that owns them.
 */
#ifndef APM2_ANTI_ENTROPY_MESSAGE_H
#define APM2_ANTI_ENTROPY_MESSAGE_H

#include "common/pure/base/list.h"
#include "common/pure/observe/space_set.h"
#include "services/anti-entropy/core/exchange.h"

#define WORKER_SCHEMAS_MAX 256u

struct worker_config {
    struct hash chain;
    char name[ID_BYTES_MAX + 1]; /* of this node */
    uint32_t n, self;            /* `self` may be above the others */
    uint64_t epoch, rules;       /* those in force */
    bool has_anchors;            /* the rules allow them */
    uint8_t validators[8 * VALIDATORS_MAX], founders[8 * VALIDATORS_MAX]; /* as hash64 */
    uint32_t n_founders;
    struct key signers[VALIDATORS_MAX];
    struct feed_keys feed_keys; /* present and former ones */
    bool has_unlisted_key;      /* as in struct membership */
    struct space_set spaces;    /* of the ledger; empty before the rules 5 */
    uint32_t n_schemas;
    struct hash schemas[WORKER_SCHEMAS_MAX];
    uint64_t cut_bytes_max;
    uint64_t interval_ms, horizon_ms, share, quota;
    uint64_t keep_ms, keep_bytes; /* both 0: all history is kept */
    uint64_t fence;
    struct senders senders;
};

struct worker_status {
    uint64_t anchor, n_late;
    uint64_t news_ms; /* since when records wait for an anchor; 0: none do */
    struct author_load loads[VALIDATORS_MAX];
};

/* What admission holds of a quota while a report is being written. The loop only hands it back. */
struct reservation {
    uint64_t account, room;
    uint64_t large_since_ms; /* when a large report was admitted; otherwise 0 */
};

struct peer_frame {
    uint32_t peer; /* the sender, the receiver, or EXCHANGE_TO_ALL */
    struct span frame;
};

/* ---- to the worker ---- */

enum to_worker_kind {
    TO_WORKER_CONFIG,
    TO_WORKER_FEED,    /* a feed's durable position has changed */
    TO_WORKER_RETIRED, /* a feed has left the exchange */
    TO_WORKER_FORK,
    TO_WORKER_PEER,
    TO_WORKER_CONSENSUS,
    TO_WORKER_REQUEST,  /* a client's report or query */
    TO_WORKER_WRITTEN,  /* an admitted report is durable, or the writer has refused it */
    TO_WORKER_IMPORTED, /* the answer to TO_LOOP_IMPORT */
};

struct to_worker {
    enum to_worker_kind kind;
    union {
        const struct worker_config *config;
        struct durable_feed {
            struct hash id;
            struct span head; /* empty: it has no records */
            uint64_t fork_at;
        } feed;
        struct hash retired;
        struct {
            struct hash feed;
            struct span our_head, their_head;
        } fork;
        struct peer_frame peer;
        struct span consensus;
        struct client_request {
            uint64_t ticket;
            struct span frame; /* for client_request_decode */
        } request;
        struct written_report {
            struct reservation reservation;
            bool lacked_room; /* in the share of history */
        } written;
        bool is_imported; /* otherwise the chunks have to be sent again */
    };
    struct list_link link; /* in a queue of copies */
};

/* ---- to the event loop ---- */

enum to_loop_kind {
    TO_LOOP_PEER,
    TO_LOOP_CONSENSUS,
    TO_LOOP_ALIGN,    /* a feed has to follow an anchor */
    TO_LOOP_HURRY,    /* peers have records that are needed here */
    TO_LOOP_GAP,      /* this node will never see some records */
    TO_LOOP_STRIKE,   /* a validator has misbehaved */
    TO_LOOP_CONFLICT, /* the list of conflicts has gained or lost one */
    TO_LOOP_REPLY,    /* ends a client's request */
    TO_LOOP_ADMITTED, /* a client's report may be written */
    TO_LOOP_ENDORSE,  /* a claim is to be written */
    TO_LOOP_STATUS,
    TO_LOOP_HEARTBEAT, /* about once a second, also during long work */
    TO_LOOP_FLOOR,     /* a feed's history up to a head is about to be dropped */
    TO_LOOP_FREED,     /* some of that history has been dropped */
    TO_LOOP_IMPORT,    /* records of a backup are to be checked and stored */
};

struct to_loop {
    enum to_loop_kind kind;
    union {
        struct peer_frame peer;
        struct span consensus;
        struct {
            struct alignment alignment;
            struct span other_head; /* of ALIGN_FORKED */
        } align;
        struct {
            uint32_t peer;
            const char *what; /* a literal */
        } strike;
        struct {
            struct span kind;
            int32_t change; /* 1 or -1 */
        } conflict;
        struct client_reply {
            uint64_t ticket;
            enum apm_err error;
            struct span body; /* JSON */
        } reply;
        struct admitted_report {
            uint64_t ticket;
            struct reservation reservation;
            uint64_t n_late;               /* of its author's earlier observations */
            uint64_t n_newer, least_stamp; /* as in requests/stamp_order.h */
            struct span claim;             /* empty before the rules 5, and without a key */
        } admitted;
        struct {
            struct span space, claim;
        } endorse;
        struct {
            const struct worker_status *figures;
            struct span json;
        } status;
        struct worker_delays {
            uint64_t merge_lag_ms, anchor_overdue_ms;
        } heartbeat;
        struct raised_floor {
            struct hash feed;
            struct span head, edge;
            uint64_t arrival; /* the highest of any dropped record */
        } floor;
        struct freed_history {
            struct hash feed;
            uint64_t bytes;
        } freed;
        struct span import; /* chunk messages, each as a bin */
    };
    struct list_link link; /* in a queue of copies */
};

/* An observe_relay, alone or in a claimed_relay. */
bool client_request_decode(struct span frame, struct wire_observe_relay *ret_relay,
                           struct blobs *ret_payers);

/* A copy is one allocation, which the caller frees. */
struct to_worker *to_worker_copy(const struct to_worker *message);
struct to_loop *to_loop_copy(const struct to_loop *message);

#endif
