/*
 * job - simulated hosts, processes and threads, and the scheduler that runs them in virtual time.
 *
 * A job is a coroutine. It runs until it waits. Nothing here is freed, because each run has a real
 * process of its own.
 */
#ifndef APM2_WHOLE_JOB_H
#define APM2_WHOLE_JOB_H

#include <setjmp.h>
#include <ucontext.h>

#include "tests/whole/system/chance.h"

#define MS UINT64_C(1000)
#define SECOND (1000 * MS)
#define NEVER UINT64_MAX
#define HOSTS_MAX 16u
#define DESCRIPTORS_MAX 256

struct host {
    char name[16];
    uint32_t index, n_boots;
    struct disk *disk;
    int64_t wall_error_us;
    uint64_t uptime_offset_us; /* from the true time to its monotonic clock */
    uint64_t frozen_until_us;
    uint64_t executed_height;        /* of the last block that its node has executed */
    uint64_t holds_results_until_us; /* of executed blocks */
    uint32_t block_us;               /* the longest time that it takes to execute a block */
    uint64_t executes_slowly_until_us;
    bool is_off;
    const char *variable, *value; /* its whole environment, or nullptr */
};

struct process {
    struct host *host;
    struct process *parent, *older;
    int pid;
    bool is_over, is_anti_entropy;
    int status; /* as waitpid gives it */
    uint32_t n_stop_signals;
    struct descriptor *signals;
    struct descriptor *descriptors[DESCRIPTORS_MAX];
    struct snapshot *snapshot; /* saver.c */
};

struct job {
    uint64_t wake_us;
    const void *channel; /* what it waits for */
    bool is_over;
    struct process *process;
    struct chance chance;
    struct host *visited; /* it uses this host's disk in place of its own; or nullptr */
    uint32_t n_busy_polls;
    int64_t wall_error_us; /* beside that of its host */
    uint64_t unpaid_us;    /* of work that it has done (work.c) */

    void *(*run)(void *argument);
    void *argument;
    uint8_t *stack_top, *stack_low;
    struct job *forked_from; /* whose stack addresses it shares; or nullptr */
    struct job *new_child;
    uint8_t *stack_copy;
    ucontext_t context; /* of its start */
    jmp_buf suspended;
};

extern uint64_t true_us;     /* since the run began */
extern struct job *this_job; /* nullptr outside the simulation */

static inline uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline struct host *this_host(void)
{
    return this_job->process->host;
}

/* ---- job.c ---- */

struct job *job_start(struct process *process, void *(*run)(void *argument), void *argument);
/* Returns twice, and true in the child. The child gets a copy of the stack, but not of the heap. */
bool job_fork(struct process *child);
void job_wait(const void *channel, uint64_t until_us);
void job_sleep(uint64_t duration_us);
void job_join(const struct job *job);
/* The job runs soon after that time, unless it is due earlier. */
void job_wake_at(struct job *job, uint64_t time_us);
void jobs_wake(const void *channel);
void jobs_end(const struct process *process);
/* Does not return if the running job's process has ended. */
void job_stop_if_over(void);
[[noreturn]] void jobs_run(void);

/* ---- process.c ---- */

struct host *host_new(const char *name);
struct host *host_named(const char *name);
void host_boot(struct host *host);
/* Ends its processes. The disk loses some of what was not synced. */
void host_cut_power(struct host *host);
struct process *process_new(struct host *host);
void process_end(struct process *process, int status);
void process_signal(struct process *process, int number);

/* ---- clock.c and crypto.c ---- */

uint64_t true_wall_ms(void);
/* The true time at which this host's monotonic clock shows `time`. */
struct timespec;
uint64_t true_time_of(const struct timespec *time);
void crypto_use_chance(void);

#endif
