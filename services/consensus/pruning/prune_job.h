/*
 * prune_job - one half of a pass of pruning (ledger_prune.h), on a thread with its own connection.
 *
 * A job copies all that it needs, because nobody waits for its thread when the node stops. A disk
 * that hangs therefore holds up pruning, and nothing else.
 */
#ifndef APM2_PRUNE_JOB_H
#define APM2_PRUNE_JOB_H

#include "common/platform/ledger/ledger_prune.h"
#include "common/platform/os/blocking_call.h"

struct prune_job {
    /* Set by the caller. */
    bool is_sweep;
    uint64_t fence;
    struct prune_rule rule;
    enum prune_compaction compaction;
    struct ledger_raised raised; /* a sweep only reads its floor */

    /* The caller reads `progress` at any time, and the rest once the call is done. */
    struct prune_progress progress;
    struct ledger_swept swept;
    enum apm_err err;
    struct ledger_error error;

    char *conninfo, *archive;
    struct genesis *genesis;
};

struct prune_job *prune_job_new(const struct genesis *genesis, const char *conninfo,
                                const char *archive);
/* The call owns the job. NULL: no thread is to be had, and the job is freed. */
struct blocking_call *prune_job_start(struct prune_job *job);

#endif
