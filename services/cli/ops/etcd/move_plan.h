/*
 * move_plan - the writes that make a target a copy of its source.
 *
 * It only computes. A copy has the source's keys, values and leases, and its keys were created in
 * the same order and have higher revisions. One comparison plans a move, continues an interrupted
 * one, and checks the result.
 */
#ifndef APM2_MOVE_PLAN_H
#define APM2_MOVE_PLAN_H

#include "services/cli/ops/etcd/move_snapshot.h"

struct move_rules {
    struct hash mark;     /* the digest of this move's mark */
    bool attaches_leases; /* the keys get their leases afterwards, so a copy may still lack its */
};

struct move_step {
    const struct move_key *key;  /* of the source; nullptr: `copy` is to be deleted */
    const struct move_key *copy; /* of the target; nullptr: `key` is to be created */
};

/* It borrows from both snapshots. Zeroed, it is empty. */
struct move_plan {
    struct move_step *steps; /* the deletes, and then the puts in the order of creation */
    size_t n_steps, n_deletes;
    size_t n_kept;      /* keys that need no step */
    size_t n_different; /* keys of the target that the source lacks, or has with other contents */
    bool is_marked;     /* the target has the mark of this move */
    /* Keys of the target that no attempt at this move has written. They must not be touched. */
    size_t n_foreign;
    const char *foreign; /* the name of one */
};

struct move_plan move_plan_of(const struct move_snapshot *source,
                              const struct move_snapshot *target, const struct move_rules *rules);
void move_plan_release(struct move_plan *plan);

#endif
