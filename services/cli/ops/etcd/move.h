/*
 * move - what `apm2 etcd import` and `apm2 etcd export` share: read the source, find the obstacles,
 * write what the target lacks, and compare both sides.
 *
 * The source is not held at one revision while it is read, so it may be compacted, and keys outside
 * the scope may change. Instead, its keys are listed again at the end, unless its revision
 * has stood still. If none has changed, the copy is the source's state at `source.revision`.
 */
#ifndef APM2_MOVE_H
#define APM2_MOVE_H

#include <string.h>

#include "common/platform/keys/caller_file.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/ops/etcd/etcd_link.h"
#include "services/cli/ops/etcd/move_plan.h"
#include "services/cli/ops/etcd/move_progress.h"
#include "services/cli/ops/etcd/move_scope.h"

/* The source may go on writing between the advice to raise the target's revisions and the move. */
#define MOVE_REVISIONS_AHEAD 1000000u

struct move;

/* Fills an empty snapshot to its depth. It gets at least the leases of its keys, and those of
 * `known` that this side has too. Without `known` and without prefixes, it gets all leases. */
typedef enum apm_err move_reader(struct move *move, const struct move_snapshot *known,
                                 struct move_snapshot *snapshot, struct command_error *ret_error);

/* What differs between the two directions. */
struct move_way {
    bool is_import;
    /* True if it is certain without a listing that the source has not changed. May be nullptr. */
    bool (*is_source_unchanged)(struct move *move, struct command_error *ret_error);
    move_reader *read_source, *read_target;
    /* Carries out the plan. It may stop early without an error, and then gets a new plan. */
    enum apm_err (*write)(struct move *move, struct command_error *ret_error);
    /* Runs after each request of a reader; may be nullptr. */
    void (*between)(struct move *move, struct command_error *error);
    /* Says how to get rid of keys that are in the way. */
    void (*hint_to_empty)(const struct move *move, struct command_error *error);
};

/* The leases that an import has granted, and renews until it ends. */
struct move_renewals {
    uint64_t margin_ms; /* they last so much longer than in etcd */
    uint64_t ttl_max_ms;
    uint64_t renewed_ms, took_ms; /* 0: they have not been granted yet */
};

struct move_request {
    const struct target *cluster;
    const char *callers; /* their folder, as for caller_folder_find() */
    const char *caller;
    const char *url; /* of etcd */
    struct etcd_tls tls;
    struct word_list prefixes;
    bool is_dry;
};

/* Whoever begins a move sets the request, and zeroes the rest. */
struct move {
    struct move_request request;
    const struct move_way *way;
    struct move_scope scope;
    struct move_progress progress;

    struct caller_file caller;
    const char *prefix; /* the caller's, with which all names begin */
    struct apm2_key *key;
    struct cluster cluster;
    struct session *reading; /* with the caller's key and namespace */
    struct etcd_link link;

    struct move_snapshot source, target;
    struct hash_text mark; /* the value of this move's mark */
    struct move_plan plan;
    size_t n_kept;     /* keys that an earlier attempt had copied */
    uint32_t n_rounds; /* plans that have been written */
    struct move_renewals renewals;
    struct command_error obstacles; /* the first, with the others as its causes */
};

/* Opens the caller and the etcd of the request, reads both, and makes the plan. What stands in
 * its way is in `obstacles`, and is no error. Close the move in any case. */
[[nodiscard]] enum apm_err move_survey(struct move *move, struct command_error *ret_error);
/* In a cause, it stands before the hint. */
#define MOVE_HINT_LEAD "; for that: "

/* Adds the error, if it is one, to the obstacles, and clears it. */
void move_add_obstacle(struct move *move, struct command_error *found);
/* Writes until the target is a copy of what was read, and checks that the source has not changed.
 * The target keeps the mark. */
[[nodiscard]] enum apm_err move_copy(struct move *move, struct command_error *ret_error);
/* For an error that has come after the first write. */
void move_hint_to_continue(struct command_error *error);

/* The error becomes the first obstacle, with the others and the error itself as its causes. */
void move_close(struct move *move, struct command_error *error);

/* A key as messages show it. */
static inline const char *move_key_text(const struct move *move, const char *name)
{
    return name + strlen(move->prefix);
}

#endif
