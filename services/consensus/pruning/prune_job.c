#include "services/consensus/pruning/prune_job.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/platform/os/mem.h"

/* Below the votes, but not so low that a busy node never gets to prune. */
#define NICENESS 5

struct prune_job *prune_job_new(const struct genesis *genesis, const char *conninfo,
                                const char *archive)
{
    struct prune_job *job = mem_new(1, sizeof(*job));

    job->conninfo = mem_strdup(conninfo);
    job->archive = mem_strdup(archive);
    job->genesis = genesis_new();
    *job->genesis = *genesis;
    return job;
}

static void release(void *work)
{
    struct prune_job *job = work;

    free(job->conninfo);
    free(job->archive);
    genesis_destroy(&job->genesis);
    free(job);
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
    job->err = ledger_console_open(&setup, &plan.console, &job->error);
    if (job->err == APM_OK && job->is_sweep)
        job->err =
            ledger_sweep(&plan, &job->raised.floor, job->compaction, &job->swept, &job->error);
    else if (job->err == APM_OK)
        job->err = ledger_raise(&plan, &job->rule, &job->raised, &job->error);
    db_console_close(&plan.console);
}

struct blocking_call *prune_job_start(struct prune_job *job)
{
    struct blocking_call *call = blocking_call_start(run, release, job);

    if (call == NULL)
        release(job);
    return call;
}
