/*
 * pruner - keeps this node's ledger within its retention.
 *
 * A *pass* raises the floor as far as the base allows, has a newer state made the base if that is
 * needed, raises the floor again, and then deletes the rows below it. pruner.c decides when, and
 * prune_job.h does the work beside the loop. A pass that fails is repeated later, and never stops a
 * vote. prune_report.c answers operators, and keepers.c tells the other validators what is gone.
 * Between passes, refill.c brings back blocks that the node should have, and reserve.c holds room
 * for a pass on a full disk.
 */
#ifndef APM2_PRUNER_H
#define APM2_PRUNER_H

#include <jansson.h>

#include "services/consensus/pruning/prune_job.h"
#include "services/consensus/query/query.h"
#include "services/consensus/states/states.h"

enum pass_stage {
    PASS_NONE,
    PASS_RAISING,
    PASS_COPYING,
    PASS_SWEEPING,
    PASS_REFILLING,
    PASS_RESERVING
};

/* What one pass was asked for, and has done so far. */
struct pass {
    uint64_t number;
    bool is_asked;  /* by an operator */
    bool is_urgent; /* the disk is full */
    enum prune_compaction compaction;
    uint64_t new_base; /* that it has asked for; 0: none */
    uint64_t floor_before, floor;
    struct prune_goal goal;
    uint32_t n_files;
    struct ledger_swept swept;
    struct ledger_error error; /* the first */
};

struct refill {
    bool is_asked; /* by an operator, until nothing is missing or an attempt fails */
    uint64_t due_ms, retry_ms;
    uint64_t began_ms;
    uint64_t peers;              /* that the last attempt could ask */
    uint64_t silent;             /* of those, the ones that did not answer */
    uint32_t peer;               /* that served last */
    uint64_t n_blocks;           /* since the start */
    struct ledger_error trouble; /* of the last attempt */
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
    /* The last job's session, because PostgreSQL may refuse a new one when its disk is full. */
    struct db_console *console;

    bool is_asked; /* the next pass is an operator's, with this compaction: */
    enum prune_compaction compaction;
    uint64_t rest_until_ms; /* no automatic pass begins before */
    uint64_t due_ms;        /* one begins then even if nothing has changed */
    uint64_t seen_work, seen_certified;

    uint64_t swept_floor;        /* no row is left below this one */
    struct ledger_extent kept;   /* as in struct ledger_raised */
    bool is_archived;            /* likewise */
    struct archive_file hole;    /* likewise */
    uint64_t pruned_to_bytes;    /* the retention by size that last raised the floor, or 0 */
    struct ledger_error trouble; /* of the last pass */
    uint64_t retry_ms;           /* the pause after it; 0: it succeeded */

    bool waits_for_state; /* only a newer certified state would have let the last pass go further */
    uint64_t busy_ms;     /* since when every pass has found the archive locked, or 0 */
    uint64_t position,
        moved_ms; /* a number that changes as the work goes on, and when it last did */

    struct refill refill;
    uint64_t reserved_height; /* of the state that the reserve was last fitted to, or 0 */
    uint64_t reserve_due_ms;
    uint64_t reconnect_ms; /* after an urgent pass, the store may be down until then */
    bool is_released;      /* the reserve went to let the node load, and no pass has begun since */

    uint64_t told_ms; /* when the others last heard of the floor */
    uint64_t told_floor;
};

/* ---- pruner.c ---- */

void pruner_turn(struct pruner *pruner, uint64_t now_ms);
uint64_t pruner_deadline(const struct pruner *pruner);
/* At the start, and when the settings may have changed. */
void pruner_reload(struct pruner *pruner);
/* All zero is fine too. */
void pruner_stop(struct pruner *pruner);

/* On the disk of the database, or UINT64_MAX if that cannot be seen from here. */
uint64_t pruner_free_bytes(const struct pruner *pruner);
bool pruner_has_rules(const struct pruner *pruner);
/* Of the newest certified state that has a file; 0: there is none. */
uint64_t pruner_certified_height(const struct pruner *pruner);

/* The steps of a job: it is made with what the pruner knows, started, and ended when it is done. */
struct prune_job *pruner_new_job(const struct pruner *pruner, enum prune_job_kind kind);
/* False: no thread is to be had, and the job is freed. */
bool pruner_start_job(struct pruner *pruner, struct prune_job *job, enum pass_stage stage);
/* Takes over what the job has found out about the floor and the archive. */
void pruner_take_floor(struct pruner *pruner);
void pruner_end_job(struct pruner *pruner);

/* ---- refill.c ---- */

/* The blocks that the node should have and lacks. */
struct missing_history {
    uint64_t first, last; /* of the database; `last` 0: none; `first` 0: it is not known */
    struct archive_file hole;
};
struct missing_history refill_missing(const struct pruner *pruner);

/* While no pass is under way. */
void refill_turn(struct pruner *pruner, uint64_t now_ms);
uint64_t refill_deadline(const struct pruner *pruner);
void refill_hear(struct pruner *pruner, uint32_t from, const struct wire_history *answer);
/* The settings or the validators have changed. */
void refill_restart(struct pruner *pruner);

/* ---- reserve.c ---- */

/* While no pass is under way, also while the node loads. */
void reserve_turn(struct pruner *pruner, uint64_t now_ms);
uint64_t reserve_deadline(const struct pruner *pruner);
/* The reserve was given up. */
void reserve_pause(struct pruner *pruner, uint64_t now_ms);

/* ---- prune_report.c ---- */

/* Asks for a pass, and answers with its number. Given that as "pass", it answers with the progress,
 * or at last with the result. */
enum apm_err query_prune(struct pruner *pruner, struct query_args *args, struct buf *ret_body);
/* "start" asks for an attempt, and "reread" says that a command has lowered the floor. Answers
 * with the progress. */
enum apm_err query_refill(struct pruner *pruner, struct query_args *args, struct buf *ret_body);
/* Copies the newest certified state into the database again, for a repair. */
enum apm_err query_rebase(struct pruner *pruner, struct query_args *args, struct buf *ret_body);
/* Why pruning makes no progress; its `err` is APM_OK if it does. */
struct ledger_error pruner_stoppage(const struct pruner *pruner);
/* For the status. */
json_t *pruner_json(const struct pruner *pruner);

#define PRUNE_NOTICES_MAX 6u
struct prune_notice {
    char text[sizeof(((struct ledger_error *)nullptr)->message) + 256];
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
