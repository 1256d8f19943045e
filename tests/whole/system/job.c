#include <errno.h>
#include <sys/mman.h>

#include "common/platform/os/mem.h"
#include "tests/whole/system/job.h"

constexpr unsigned JOBS_MAX = 1024;
#define STACK_BYTES ((size_t)8 * MIB)
#define GUARD_BYTES ((size_t)64 * KIB)
/* Room for the frames of `suspend` and the jump. */
constexpr unsigned FRAME_BYTES = 1024;
/* A job that is woken begins within this time, so jobs run in many orders. */
constexpr unsigned WAKE_US = 40;

uint64_t true_us;
struct job *this_job;

/* swapcontext makes a system call, so a context only starts a job. The fortified longjmp would
 * refuse to change the stack. */
[[noreturn]] void jump_to_stack(jmp_buf target, int value) __asm__("_longjmp");

static jmp_buf scheduler;
static struct job *jobs[JOBS_MAX];
static uint8_t *spare_stacks[JOBS_MAX];
static uint32_t n_jobs, n_spare_stacks;

static __attribute__((noinline)) void suspend(void)
{
    volatile int saved = errno;

    this_job->stack_low = (uint8_t *)__builtin_frame_address(0) - FRAME_BYTES;
    if (_setjmp(this_job->suspended) == 0)
        jump_to_stack(scheduler, 1);
    errno = saved;
}

static void enter(void)
{
    (void)this_job->run(this_job->argument);
    this_job->is_over = true;
    jobs_wake(this_job);
    suspend();
}

static uint8_t *new_stack_top(void)
{
    if (n_spare_stacks > 0)
        return spare_stacks[--n_spare_stacks];
    uint8_t *bytes = mmap(nullptr, GUARD_BYTES + STACK_BYTES, PROT_READ | PROT_WRITE,
                          MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    MUST(bytes != MAP_FAILED && mprotect(bytes, GUARD_BYTES, PROT_NONE) == 0);
    return bytes + GUARD_BYTES + STACK_BYTES;
}

static struct job *add_job(struct process *process)
{
    struct job *job = mem_new(1, sizeof(*job));

    MUST(n_jobs < JOBS_MAX);
    job->process = process;
    job->chance = chance_of_child();
    job->wake_us = NEVER;
    job_wake_at(job, true_us);
    jobs[n_jobs++] = job;
    return job;
}

static __attribute__((noinline)) void make_context(struct job *job)
{
    MUST(getcontext(&job->context) == 0);
    job->context.uc_stack =
        (stack_t){.ss_sp = job->stack_top - STACK_BYTES, .ss_size = STACK_BYTES};
    makecontext(&job->context, enter, 0);
}

struct job *job_start(struct process *process, void *(*run)(void *argument), void *argument)
{
    struct job *job = add_job(process);

    job->run = run;
    job->argument = argument;
    job->stack_top = new_stack_top();
    make_context(job);
    return job;
}

bool job_fork(struct process *child)
{
    this_job->new_child = add_job(child);
    job_sleep(0);
    return this_job->process == child;
}

void job_wait(const void *channel, uint64_t until_us)
{
    this_job->channel = channel;
    this_job->wake_us = until_us;
    suspend();
    this_job->channel = nullptr;
}

void job_sleep(uint64_t duration_us)
{
    job_wait(nullptr, true_us + duration_us);
}

void job_join(const struct job *job)
{
    while (!job->is_over)
        job_wait(job, NEVER);
}

void job_wake_at(struct job *job, uint64_t time_us)
{
    if (time_us < job->wake_us)
        job->wake_us = least(job->wake_us, time_us + draw_with(&job->chance.timing, 1, WAKE_US));
}

void jobs_wake(const void *channel)
{
    for (uint32_t i = 0; i < n_jobs; i++)
        if (jobs[i]->channel == channel && !jobs[i]->is_over)
            job_wake_at(jobs[i], true_us);
}

void jobs_end(const struct process *process)
{
    for (uint32_t i = 0; i < n_jobs; i++)
        jobs[i]->is_over |= jobs[i]->process == process;
}

void job_stop_if_over(void)
{
    if (this_job->is_over)
        suspend();
}

/* ---- the scheduler ---- */

static void save_stack(struct job *job)
{
    size_t size = (size_t)(job->stack_top - job->stack_low);

    job->stack_copy = mem_resize(job->stack_copy, size);
    memcpy(job->stack_copy, job->stack_low, size);
}

static void exchange_stacks(struct job *leaving, const struct job *coming)
{
    save_stack(leaving);
    memcpy(coming->stack_low, coming->stack_copy, (size_t)(coming->stack_top - coming->stack_low));
}

static void complete_fork(struct job *parent)
{
    struct job *child = parent->new_child;

    child->forked_from = parent;
    memcpy(child->suspended, parent->suspended, sizeof(child->suspended));
    child->stack_top = parent->stack_top;
    child->stack_low = parent->stack_low;
    save_stack(child);
    parent->new_child = nullptr;
}

static __attribute__((noinline)) void switch_to_this_job(void)
{
    if (_setjmp(scheduler) != 0)
        return;
    if (this_job->stack_low != nullptr)
        jump_to_stack(this_job->suspended, 1);
    MUST(setcontext(&this_job->context) == 0);
}

/* A stack holds pointers into itself, so a forked child has to run at its parent's addresses. */
static __attribute__((noinline)) void resume(struct job *job)
{
    if (job->forked_from != nullptr)
        exchange_stacks(job->forked_from, job);
    this_job = job;
    switch_to_this_job();
    this_job = nullptr;
    if (job->forked_from != nullptr)
        exchange_stacks(job, job->forked_from);
    if (job->new_child != nullptr)
        complete_fork(job);
}

/* Also drops the jobs that have ended. */
static struct job *earliest_job(void)
{
    struct job *first = nullptr;
    uint32_t n_kept = 0;

    for (uint32_t i = 0; i < n_jobs; i++) {
        struct job *job = jobs[i];
        if (job->is_over && job->forked_from == nullptr)
            spare_stacks[n_spare_stacks++] = job->stack_top;
        if (job->is_over)
            continue;
        jobs[n_kept++] = job;
        if (first == nullptr || job->wake_us < first->wake_us)
            first = job;
    }
    n_jobs = n_kept;
    return first;
}

void jobs_run(void)
{
    for (;;) {
        struct job *job = earliest_job();
        MUST(job != nullptr && job->wake_us != NEVER);
        true_us = most(true_us, job->wake_us) + draw_with(&job->chance.timing, 0, 1);
        if (true_us < job->process->host->frozen_until_us)
            job->wake_us =
                job->process->host->frozen_until_us + draw_with(&job->chance.timing, 0, WAKE_US);
        else
            resume(job);
    }
}
