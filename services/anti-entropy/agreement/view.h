/*
 * view - the facts from which a node makes its decisions about anchors.
 *
 * services/anti-entropy/anchor/anchorer.c fills in a struct anchor_view before each decision, and
 * passes it to need.h, round.h, choice.h or judge.h. Those are pure: they read no clock, database
 * or socket. README.md defines the terms.
 *
 * Two clocks are in use. Horizons, expiry times, `own_omitted_ms` and an anchor's `time_ms` are
 * wall-clock times, like `wall_ms`. All other points in time in this folder are monotonic, like
 * `now_ms`.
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
    /* The newest signed head that this node has, encoded. */
    struct span head;
    /* The records that this node has, and those that the base covers. */
    uint64_t size, anchored_size;
    uint64_t unanchored_bytes; /* bytes of the author's share that no anchor covers yet */
    uint64_t fork_at;          /* the size at which the author signed two branches; 0: no fork */
    uint64_t forked_ms;        /* when this node learned of the fork */
    /* True for a feed of ordinary observations. The other feeds hold governance proposals or
     * evidence of misbehaviour. */
    bool is_telemetry;
    bool is_matched; /* this node's records continue the branch that the base covers */
    bool is_closed, is_retired;
    bool is_premature;    /* this node's ledger does not have the namespace yet */
    bool has_new_records; /* it has records that the next anchor can include */
};

struct anchor_view {
    uint64_t now_ms;
    uint64_t wall_ms;

    /* The cluster, and this node's settings. */
    struct hash chain;
    uint64_t epoch;
    uint32_t n, self;       /* the number of validators, and this node's index among them */
    struct span validators; /* a list of their hash64 */
    /* For each validator, the key with which it signs anchors. */
    const struct key *signers;
    /* The current and former keys with which validators sign the heads of their feeds. */
    const struct feed_keys *feed_keys;
    /* One of `feed_keys` is neither in the ledger nor on a current validator's card. A validator
     * that joins later cannot learn that key. */
    bool has_unlisted_key;
    bool needs_sealed_cuts;    /* rules 5 or later apply, or the base already uses them */
    struct joint_spaces joint; /* the joint namespaces according to the ledger */
    uint64_t joint_ms;         /* when this node learned of the last change to `joint` */
    uint64_t cut_bytes_max;
    uint64_t interval_ms;      /* the setting anchor_interval */
    uint64_t horizon_delay_ms; /* the setting observation_horizon */
    /* The bytes of anchored records that a node keeps for one author: half a share, or the
     * configured retention if that is lower. */
    uint64_t history_bytes_max;
    bool drops_history; /* a retention is configured, by age or by size */

    /* The newest anchor in the ledger. */
    uint64_t ledger_number; /* 0: there is none */
    struct hash ledger_manifest;
    /* Whether its cut is sealed, and whether this node has pruned its record. */
    bool is_ledger_sealed, is_ledger_pruned;

    /* This node's merged state. `base` is the manifest of the anchor that it adopted last, and
     * `base_id` is the hash of that manifest. */
    const struct wire_feed_manifest *base;
    struct hash base_id;
    struct space_set base_joint; /* the joint namespaces according to the base */
    bool is_current;             /* the base is up to date, so the next anchor may build on it */
    uint64_t adopted_ms;         /* when the base was adopted or loaded */
    uint64_t draft_ms;           /* how long this node took to compute its latest draft */
    /* An estimate for the next draft: the time that this node has spent on merging the unanchored
     * records as they arrived. */
    uint64_t next_draft_ms;
    uint64_t expiry_ms;    /* the lowest horizon at which a row expires; UINT64_MAX: none */
    bool is_short_of_room; /* since the last anchor, a quota or share has refused a write */
    /* Validators have named different origins for one signing key, so nodes may show different
     * totals until the next anchor. */
    bool has_dispute;
    uint32_t n_feeds;
    const struct feed_view *feeds; /* sorted by id */

    bool do_all_answer; /* every other validator has recently answered a probe */
};

static inline uint64_t view_own_hash64(const struct anchor_view *view)
{
    return u64_list_get(view->validators, view->self);
}

/* Returns the number of the next anchor. The base and the ledger may each be ahead of the other. */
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
