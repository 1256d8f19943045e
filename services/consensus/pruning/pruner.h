/*
 * pruner - keeps this node's ledger within its retention.
 *
 * A *pass* raises the floor as far as the base allows, has a newer state made the base if that is
 * needed, raises the floor again, and then deletes the rows below it. pruner.c decides when, and
 * prune_job.h does the work beside the loop. A pass that fails is repeated later, and never stops a
 * vote. prune_report.c answers operators, and keepers.c tells the other validators what is gone.
 */
#ifndef APM2_PRUNER_H
#define APM2_PRUNER_H

#include <jansson.h>

#include "services/consensus/pruning/prune_job.h"
#include "services/consensus/states/states.h"

enum pass_stage { PASS_NONE, PASS_RAISING, PASS_COPYING, PASS_SWEEPING };

/* What one pass was asked for, and has done so far. */
struct pass {
    uint64_t number;
    bool is_asked; /* by an operator */
    enum prune_compaction compaction;
    uint64_t new_base; /* that it has asked for; 0: none */
    uint64_t floor_before, floor;
    struct prune_goal goal;
    uint32_t n_files;
    struct ledger_swept swept;
    struct ledger_error error; /* the first */
};

struct pruner {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    const struct driver *driver;
    const struct replica *replica;
    const struct commit_log *log;
    struct store *store;
    struct peers *peers;
    struct states *states;

    bool keeps_all; /* as the settings say */
    enum pass_stage stage;
    uint64_t copy_until_ms; /* the pass waits no longer for its new base */
    struct pass pass;       /* under way, or else the last one */
    struct pass asked;      /* the last finished one that an operator asked for */
    struct blocking_call *call;
    struct prune_job *job; /* the call's */

    bool is_asked; /* the next pass is an operator's, with this compaction: */
    enum prune_compaction compaction;
    uint64_t rest_until_ms; /* no automatic pass begins before */
    uint64_t due_ms;        /* one begins then even if nothing has changed */
    uint64_t seen_work, seen_certified;

    uint64_t swept_floor;        /* no row is left below this one */
    struct ledger_extent kept;   /* as in struct ledger_raised */
    bool is_archived;            /* likewise */
    struct ledger_error trouble; /* of the last pass */
    uint64_t retry_ms;           /* the pause after it; 0: it succeeded */

    uint64_t told_ms; /* when the others last heard of the floor */
};

/* ---- pruner.c ---- */

void pruner_turn(struct pruner *pruner, uint64_t now_ms);
uint64_t pruner_deadline(const struct pruner *pruner);
/* At the start, and when the settings may have changed. */
void pruner_reload(struct pruner *pruner);
/* All zero is fine too. */
void pruner_stop(struct pruner *pruner);

bool pruner_has_rules(const struct pruner *pruner);
/* Of the newest certified state that has a file; 0: there is none. */
uint64_t pruner_certified_height(const struct pruner *pruner);

/* ---- prune_report.c ---- */

/* Asks for a pass, and answers with its number. Given that as "pass", it answers with the progress,
 * or at last with the result. */
enum apm_err query_prune(struct pruner *pruner, struct span args, struct buf *ret_body);
/* Copies the newest certified state into the database again, for a repair. */
enum apm_err query_rebase(struct pruner *pruner, struct span args, struct buf *ret_body);
/* For the status. */
json_t *pruner_json(const struct pruner *pruner);

#define PRUNE_NOTICES_MAX 3u
struct prune_notice {
    char text[sizeof(((struct ledger_error *)NULL)->message) + 32];
    const char *command;
};

/* What an operator should know about this node's history and the cluster's. Returns how many. */
uint32_t pruner_notices(const struct pruner *pruner, struct prune_notice out[PRUNE_NOTICES_MAX]);

/* ---- keepers.c ---- */

void keepers_turn(struct pruner *pruner, uint64_t now_ms);
uint64_t keepers_deadline(const struct pruner *pruner);
/* The validators that have all blocks, in their database or with their archive, a bit each. One
 * that has not said otherwise counts. */
uint64_t keepers_of_history(const struct pruner *pruner);

#endif
