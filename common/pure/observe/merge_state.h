/*
 * merge_state - the types that all parts of the merge share: the map of entries, and struct merge.
 *
 * Pure. The caller implements struct entry_map: a node as a cache of its database, and the tests as
 * a sorted array. If the map fails, it returns no rows, and its owner discards the result.
 */
#ifndef APM2_OBSERVE_MERGE_STATE_H
#define APM2_OBSERVE_MERGE_STATE_H

#include "common/pure/base/err.h"
#include "common/pure/observe/entry.h"
#include "common/pure/observe/report.h"
#include "common/pure/observe/space_set.h"

/* How long an entry stays in the late list: one week. */
#define MERGE_LATE_KEPT_MS (7u * 86400000ull)

typedef void entry_visit(void *context, struct span key, const struct wire_state_entry *entry);
struct entry_walk {
    void *context;
    entry_visit *prefetch; /* may run ahead of `visit`; it only calls the map's `expect` */
    entry_visit *visit;    /* may change its own row, and rows of other ranges */
};

enum entry_search { SEARCH_FOUND, SEARCH_ENDED, SEARCH_UNFINISHED };

/* An entry that the map returns stays valid until the merge's function returns, or during a walk
 * until the visit does. */
struct entry_map {
    void *context;
    bool (*get)(void *context, struct span key, struct wire_state_entry *ret_entry);
    /* An `entry` of nullptr deletes the row. */
    void (*put)(void *context, struct span key, const struct wire_state_entry *entry);
    void (*walk)(void *context, enum entry_range range, const struct entry_walk *walk);
    /* Advances `key` to the next key that begins with `prefix` and whose merge_due_stamp (merge.h)
     * is at most `stamp`. The prefix must be one that merge_prefixes gives. SEARCH_UNFINISHED means
     * that the map has read enough for one slice, and has to be asked again. */
    enum entry_search (*search)(void *context, struct span prefix, uint64_t stamp,
                                struct entry_key *key);
    /* Prefetch hints: the key is about to be read, or the prefix to be searched. */
    void (*expect)(void *context, struct span key);
    void (*expect_search)(void *context, struct span prefix);
};

/* The progress of a removal's sweep (removal.h). Until the sweep ends, nothing else may change the
 * rows of the id that it removes. */
struct sweep {
    struct sweep *next;      /* in the list of unfinished sweeps */
    uint64_t up_to;          /* the stamp up to which it removes; 0: it is not running */
    uint32_t pass, n_rows;   /* the index of the range being swept, and the rows handled so far */
    size_t id_size;          /* the length of the prefix of `target` that ends with the id */
    struct entry_key target; /* the key of its tombstone */
    struct entry_key at;     /* the last key that the current pass has handled */
};

/* The effect of merging one copy of a report. All but the first occur only in namespaces that are
 * or were joint (witness.h). */
enum copy_effect {
    COPY_COUNTS,     /* it needs no witnesses */
    COPY_CONFIRMS,   /* it brings the last missing witness, so the report now counts */
    COPY_IS_SHOWN,   /* it lacks witnesses, but this node carried it: only its live state has it */
    COPY_IS_LATE,    /* it is behind the horizon */
    COPY_IS_SKIPPED, /* the report still lacks witnesses, or is already merged */
};

struct copy_verdict {
    enum copy_effect effect;
    bool skips_writes; /* the live state already has its puts and amounts, from COPY_IS_SHOWN */
    struct hash amounts_id; /* replaces the report's id in the sources of its amounts */
};

/* Changes of usage for one combination of claim, namespace, carrier and signing key. They are
 * collected here, so that many items cause only one update of the usage rows. */
struct unwritten_charge {
    uint64_t claim; /* its hash64; 0: none */
    uint8_t space[ID_BYTES_MAX], carrier[ID_BYTES_MAX], actor[sizeof(struct key)];
    size_t space_size, carrier_size, actor_size;
    /* Bytes that count against quotas and the share, bytes that count only against the share, and
     * entries in the late list. */
    int64_t quota_bytes, other_bytes, n_late;
};

typedef void merge_displaced(void *context, const struct wire_state_entry *winner,
                             const struct wire_state_entry *loser);

struct merge {
    /* The caller sets these. */
    struct entry_map map;
    bool uses_rules_5; /* rules 5 apply, and the state has been converted to them */
    uint64_t anchor;   /* the number of the anchor being computed; 0: this is the live state */
    uint64_t now_ms;   /* the wall clock, or the time of the anchor being computed */
    /* The horizons for reports, and for the records that nodes write themselves. */
    uint64_t horizon_ms, node_horizon_ms;
    /* Lists of hash64: the validators of the last anchor, and the current ones. Nodes in either
     * list can be witnesses. */
    struct span validators[2];
    /* In the live state, this node's hash64. Its own claims need no other witness there. */
    uint64_t self;
    /* Called when two different values have competed, to detect conflicts. It may be nullptr. */
    merge_displaced *displaced;
    void *context;
    /* The work that this slice may still do. A small entry costs 1. The budget affects no
     * result. */
    int64_t budget;

    /* The caller reads and resets these. */
    uint64_t n_late;      /* the items that came after the horizon, or lack witnesses */
    uint64_t due_ms;      /* the earliest time at which merge_release_waiting has work */
    bool has_unconfirmed; /* a claim lacks witnesses */
    bool has_pending;     /* a report lacks witnesses */
    bool has_dispute;     /* a confirmed claim gives a key another origin than the one in use */
    /* An unconfirmed copy is behind the new horizon, although it was stored only after that time.
     * It may have had too little time to find witnesses, so validators refuse such an anchor if it
     * is a unanimous one (cut.h). */
    bool has_cut_short;

    /* The namespaces that are joint now, and those that ever were. merge_upkeep.h stores them. */
    struct space_set joint, ever_joint;

    /* These are internal to the merge, and start zeroed. */
    struct sweep *unfinished; /* the list of running sweeps */
    uint32_t n_charges;
    struct unwritten_charge charges[4];
};

#endif
