/*
 * merge_state - what all parts of the merge work on: the caller's map of entries, and the settings.
 *
 * Pure. A node implements the map as a cache of its database, and tests as a sorted array.
 */
#ifndef APM2_OBSERVE_MERGE_STATE_H
#define APM2_OBSERVE_MERGE_STATE_H

#include "common/pure/base/err.h"
#include "common/pure/observe/entry.h"
#include "common/pure/observe/report.h"
#include "common/pure/observe/space_set.h"

#define MERGE_LATE_KEPT_MS (7u * 86400000ull)

typedef void entry_visit(void *context, struct span key, const struct wire_state_entry *entry);
struct entry_walk {
    void *context;
    entry_visit *plan;  /* may be called ahead of `visit`, and only names keys to expect */
    entry_visit *visit; /* may change its own key, and keys of other ranges */
};

enum entry_search { SEARCH_FOUND, SEARCH_ENDED, SEARCH_UNFINISHED };

/* Entries that the map hands out stay valid until the call of the merge returns, or during a walk
 * until the visit does. */
struct entry_map {
    void *context;
    bool (*get)(void *context, struct span key, struct wire_state_entry *ret_entry);
    /* nullptr deletes. */
    void (*put)(void *context, struct span key, const struct wire_state_entry *entry);
    void (*walk)(void *context, enum entry_range range, const struct entry_walk *walk);
    /* Moves `key` to the next higher key that begins with `prefix`, and whose merge_due_stamp is at
     * most `stamp`. The prefix is one of merge_prefixes. SEARCH_UNFINISHED: the map has done a
     * slice of reading, and has to be asked again. */
    enum entry_search (*search)(void *context, struct span prefix, uint64_t stamp,
                                struct entry_key *key);
    /* The key is about to be read, or the prefix to be searched. */
    void (*expect)(void *context, struct span key);
    void (*expect_search)(void *context, struct span prefix);
};

/* How far a removal has got. While it is unfinished, nothing else may change its id. */
struct sweep {
    struct sweep *next; /* of the unfinished ones */
    uint64_t up_to;     /* 0: no removal is under way */
    uint32_t pass, n_rows;
    size_t id_size;          /* of the part of `target` that ends with the id */
    struct entry_key target; /* the key of its tombstone */
    struct entry_key at;     /* the last key that the pass has dealt with */
};

/* What a copy of a report does. All but the first occur only in joint namespaces (witness.h). */
enum copy_effect {
    COPY_COUNTS,    /* by itself */
    COPY_CONFIRMS,  /* it has brought enough witnesses together, so the report counts */
    COPY_IS_SHOWN,  /* its writes count only in the live state of the node that has accepted it */
    COPY_IS_LATE,   /* it is behind the horizon */
    COPY_IS_PASSED, /* the report still lacks witnesses, or has been merged already */
};

struct copy_verdict {
    enum copy_effect effect;
    bool skips_writes;      /* this layer has them already */
    struct hash amounts_id; /* stands for the report's id in the sources of its amounts */
};

/* Changes of usage that are not in the map yet, so that a run of items writes them once. */
struct pending_charge {
    uint64_t claim;
    uint8_t space[ID_BYTES_MAX], carrier[ID_BYTES_MAX], actor[sizeof(struct key)];
    size_t space_size, carrier_size, actor_size;
    int64_t quota_bytes, other_bytes, n_late;
};

typedef void merge_displaced(void *context, const struct wire_state_entry *winner,
                             const struct wire_state_entry *loser);

struct merge {
    /* Set by the caller. */
    struct entry_map map;
    bool uses_rules_5; /* the rules 5 apply, and the state has been converted to them */
    uint64_t anchor;   /* that is being computed; 0: the live state */
    uint64_t now_ms;
    uint64_t horizon_ms, node_horizon_ms;
    /* Marks of the validators of the last anchor, and of the present ones. A removal or a claim
     * takes effect when more than f of them have carried it, so an honest node has checked it. */
    struct span validators[2];
    uint64_t self; /* in the live state this node's mark: its own claims need no other witness */
    /* Two different values have competed. May be nullptr. */
    merge_displaced *displaced;
    void *context;
    /* Work that may still be done, in small entries. It changes no result. */
    int64_t budget;

    /* Read and reset by the caller. */
    uint64_t n_late;      /* counts the items that came after the horizon, or lack witnesses */
    uint64_t due_ms;      /* is lowered to when merge_release has work */
    bool has_unconfirmed; /* a claim has been seen that lacks witnesses */
    bool has_pending;     /* likewise a report */
    bool has_dispute;     /* a confirmed claim gives a key another origin than the one in use */
    bool has_cut_short;   /* the horizon has ended a report that had no time to find witnesses */

    /* Kept in the state (merge_upkeep.h). The second set includes the first. */
    struct space_set joint, ever_joint;

    /* The merge's own, which begins as zeros. */
    struct sweep *unfinished;
    uint32_t n_charges;
    struct pending_charge charges[4];
};

#endif
