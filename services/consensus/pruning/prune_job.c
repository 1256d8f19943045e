#include "services/consensus/pruning/prune_job.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/platform/ledger/refill/ledger_refill.h"
#include "common/platform/ledger/prune/ledger_reserve.h"
#include "common/platform/os/mem.h"

/* Below the votes, but not so low that a busy node never gets to prune. */
constexpr int NICENESS = 5;

struct prune_job *prune_job_new(const struct genesis *genesis, const char *conninfo,
                                const char *archive)
{
    struct prune_job *job = mem_new(1, sizeof(*job));

    job->conninfo = mem_strdup(conninfo);
    job->archive = mem_strdup(archive);
    job->genesis = genesis_clone(genesis);
    return job;
}

static void release(void *work)
{
    struct prune_job *job = work;

    db_console_close(&job->console);
    history_fetch_destroy(&job->fetch);
    free(job->conninfo);
    free(job->archive);
    genesis_destroy(&job->genesis);
    free(job);
}

/* NOT_FOUND: the next source is to be tried. */
static enum apm_err try_source(struct prune_job *job, struct ledger_refill *refill,
                               const struct history_source *source, uint32_t peer)
{
    enum apm_err err = ledger_refill_from(refill, source, &job->error);
    const bool is_refused = err == APM_ERR_CORRUPT || err == APM_ERR_TIMED_OUT ||
                            (peer == VALIDATORS_MAX && err != APM_OK && err != APM_ERR_NOT_FOUND);

    if (!is_refused || job->progress.is_cancelled)
        return err;
    job->refusal = job->error;
    job->refused = peer;
    return APM_ERR_NOT_FOUND;
}

/* The peers take turns, so that a slow one does not set the pace. Those that ran out of time stay
 * in *to_try. */
static enum apm_err try_peers(struct prune_job *job, struct ledger_refill *refill, uint64_t *to_try,
                              bool is_last_resort)
{
    enum apm_err err = APM_ERR_NOT_FOUND;

    for (uint32_t i = 0;
         i < VALIDATORS_MAX && err == APM_ERR_NOT_FOUND && ledger_refill_is_needed(refill); i++) {
        job->peer = (job->peer + 1) % VALIDATORS_MAX;
        if ((*to_try & bit_u64(job->peer)) == 0)
            continue;
        const struct history_source peer =
            history_fetch_from(job->fetch, job->peer, is_last_resort);
        err = try_source(job, refill, &peer, job->peer);
        if (job->error.err != APM_ERR_TIMED_OUT)
            *to_try &= ~bit_u64(job->peer);
    }
    return err;
}

static enum apm_err refill_some(struct prune_job *job, const struct ledger_prune *plan)
{
    struct ledger_refill refill = {.plan = plan, .rule = &job->rule, .raised = &job->raised};
    enum apm_err err = ledger_refill_look(&refill, &job->error);

    if (err != APM_OK || !ledger_refill_is_needed(&refill))
        return err;
    err = APM_ERR_NOT_FOUND;
    if (job->archive[0] != 0 && refill.is_floor_unwanted) {
        struct history_source archive = history_files_open(job->archive, &job->genesis->chain);
        err = try_source(job, &refill, &archive, VALIDATORS_MAX);
        history_files_close(&archive);
    }
    uint64_t to_try = job->peers;
    if (err == APM_ERR_NOT_FOUND)
        err = try_peers(job, &refill, &to_try, false);
    if (err == APM_ERR_NOT_FOUND)
        err = try_peers(job, &refill, &to_try, true);
    job->n_refilled = refill.n_stored + refill.n_archived;
    return err;
}

static enum apm_err work_on(struct prune_job *job, const struct ledger_prune *plan)
{
    switch (job->kind) {
    case JOB_RAISE:
        break;
    case JOB_SWEEP:
        return ledger_sweep(plan, &job->raised.floor, job->compaction, &job->swept, &job->error);
    case JOB_REFILL:
        return refill_some(job, plan);
    case JOB_RESERVE:
        return ledger_reserve_fill(plan->console, job->state_bytes, job->free_bytes, &job->error);
    case JOB_RELEASE:
        return ledger_reserve_release(plan->console, &job->error);
    }
    return ledger_raise(plan, &job->rule, &job->raised, &job->error);
}

static void run(void *work)
{
    struct prune_job *job = work;
    const struct db_console_setup setup = {
        .conninfo = job->conninfo,
        .program = "apm2-prune",
        .is_patient = true,
        .needs_primary = true,
    };
    struct ledger_prune plan = {
        .genesis = job->genesis,
        .fence = job->fence,
        .archive = job->archive,
        .progress = &job->progress,
    };

    /* On Linux this concerns only the thread, and those that it starts. */
    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), NICENESS);
    job->err = ledger_console_reopen(&setup, &job->console, &job->error);
    plan.console = job->console;
    if (job->err == APM_OK)
        job->err = work_on(job, &plan);
    db_console_reset(&job->console);
}

struct blocking_call *prune_job_start(struct prune_job *job)
{
    const bool is_ready = job->kind != JOB_REFILL || job->fetch != nullptr;
    struct blocking_call *call = is_ready ? blocking_call_start(run, release, job) : nullptr;

    if (call == nullptr)
        release(job);
    return call;
}
