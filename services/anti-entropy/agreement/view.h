/*
 * view - the facts from which a node makes its decisions about anchors.
 *
 * anchor/anchorer.c fills in a struct anchor_view before each decision, and passes it to need.h,
 * round.h, choice.h or judge.h. Those are pure: they read no clock, database or socket.
 * common/pure/observe/README.md defines the terms.
 */
#ifndef APM2_ANTI_ENTROPY_VIEW_H
#define APM2_ANTI_ENTROPY_VIEW_H

#include "common/pure/observe/cut.h"
#include "common/pure/observe/space_set.h"

/* How long a node waits for records that an anchor or a proposal names. */
#define RECORDS_WAIT_MS 5000u
/* How long each validator has to propose before the next one may. */
#define PROPOSER_TURN_MS 2000u
#define VIEW_FEEDS_MAX 8192u

/* What this node has of one feed. Sizes are numbers of records. */
struct feed_view {
    struct hash id;
    uint64_t author, space; /* the hash64 of their names */
    uint64_t incarnation;
    struct span head;
    uint64_t size, anchored_size;
    uint64_t unanchored_bytes; /* what its unanchored records take of the author's share */
    uint64_t fork_at;          /* the size at which its author has signed two roots; 0: no fork */
    uint64_t forked_ms;        /* when this node learned of the fork */
    /* It holds a namespace's observations, and not proposals or evidence. */
    bool is_telemetry;
    bool is_matched; /* this node's records continue the anchored ones */
    bool is_closed, is_retired;
    bool is_premature;    /* its namespace does not exist yet */
    bool has_new_records; /* it has records that the next anchor can include */
};

struct anchor_view {
    uint64_t now_ms; /* monotonic, like all times except those of anchors and horizons */
    uint64_t wall_ms;

    /* The cluster, and this node's settings. */
    struct hash chain;
    uint64_t epoch;
    uint32_t n, self;
    struct span validators; /* a list of their hash64 */
    const struct key *signers;
    const struct feed_keys *feed_keys;
    bool has_unlisted_key;  /* one of those is a former key that new validators cannot learn */
    bool needs_sealed_cuts; /* the rules in force require them */
    struct joint_spaces joint;
    uint64_t joint_ms; /* when this node learned of the last change to `joint` */
    uint64_t cut_bytes_max;
    uint64_t interval_ms;       /* anchor_interval */
    uint64_t horizon_delay_ms;  /* observation_horizon */
    uint64_t history_bytes_max; /* for one author */
    bool drops_history;

    /* The newest anchor in the ledger. */
    uint64_t ledger_number; /* 0: there is none */
    struct hash ledger_manifest;
    bool is_ledger_sealed, is_ledger_pruned;

    /* The merged state. Its *base* is the newest anchor that this node has adopted. */
    const struct wire_feed_manifest *base;
    struct hash base_id;
    struct space_set base_joint;
    bool is_current;        /* the next anchor may build on the base */
    uint64_t adopted_ms;    /* when the base was adopted or loaded */
    uint64_t draft_ms;      /* how long it last took to compute an anchor's state */
    uint64_t next_draft_ms; /* an estimate for the next one, from the unanchored records */
    uint64_t expiry_ms;     /* the lowest horizon at which a row expires; UINT64_MAX: none */
    bool is_short_of_room;
    bool has_dispute; /* this node may count a key's totals for another author than the others do */
    uint32_t n_feeds;
    const struct feed_view *feeds; /* sorted by id */

    bool do_all_answer; /* every other validator has recently answered a probe */
};

static inline uint64_t view_own_hash64(const struct anchor_view *view)
{
    return u64_list_get(view->validators, view->self);
}

static inline uint64_t view_next_number(const struct anchor_view *view)
{
    return 1 +
           (view->base->number > view->ledger_number ? view->base->number : view->ledger_number);
}

/* `own_omitted_ms` is as in struct horizon_facts. */
static inline struct horizon_facts view_horizon_facts(const struct anchor_view *view,
                                                      uint64_t own_omitted_ms)
{
    return (struct horizon_facts){view->base, view->wall_ms, view->horizon_delay_ms,
                                  own_omitted_ms};
}

#endif
