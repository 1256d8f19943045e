/*
 * prune_job - one step of pruning or refilling, on a thread with its own connection.
 *
 * A job copies all that it needs, because nobody waits for its thread when the node stops. A disk
 * that hangs therefore holds up pruning, and nothing else.
 */
#ifndef APM2_PRUNE_JOB_H
#define APM2_PRUNE_JOB_H

#include "common/platform/ledger/prune/ledger_prune.h"
#include "common/platform/os/blocking_call.h"
#include "services/consensus/pruning/history_fetch.h"

enum prune_job_kind { JOB_RAISE, JOB_SWEEP, JOB_REFILL, JOB_RESERVE, JOB_RELEASE };

struct prune_job {
    /* Set by the caller. */
    enum prune_job_kind kind;
    uint64_t fence;
    struct prune_rule rule;
    enum prune_compaction compaction;
    struct ledger_raised raised;      /* a sweep only reads its floor */
    uint64_t state_bytes, free_bytes; /* for ledger_reserve_fill */
    struct history_fetch *fetch;      /* of a refill; owned */
    uint64_t peers;                   /* that it tries, a bit each */
    uint32_t peer;              /* it begins after this one, and leaves here the one that served */
    struct db_console *console; /* owned: the last job's session or nullptr, and then its own */

    /* The caller reads `progress` at any time, and the rest once the call is done. */
    struct prune_progress progress;
    struct ledger_swept swept;
    enum apm_err err;
    struct ledger_error error;
    uint64_t n_refilled;
    struct ledger_error
        refusal;      /* of the last source that failed otherwise than by lacking blocks */
    uint32_t refused; /* that peer, or VALIDATORS_MAX for the archive */

    char *conninfo, *archive;
    struct genesis *genesis;
};

struct prune_job *prune_job_new(const struct genesis *genesis, const char *conninfo,
                                const char *archive);
/* The call owns the job. nullptr: no thread is to be had, and the job is freed. */
struct blocking_call *prune_job_start(struct prune_job *job);

#endif
