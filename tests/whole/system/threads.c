/* Threads, mutexes, condition variables and futexes, as jobs. */
#include <errno.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdarg.h>
#include <sys/syscall.h>

#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

/* A thread loses the processor before one in so many locks. */
constexpr unsigned PREEMPT_ONE_IN = 16;

WRAP(int, pthread_create, struct job **ret_thread, const void *attributes, void *(*run)(void *),
     void *argument)
{
    static_assert(sizeof(pthread_t) == sizeof(struct job *), "a thread's id is its job");
    *ret_thread = job_start(this_job->process, run, argument);
    return 0;
}

WRAP(int, pthread_join, const struct job *thread, void **ret_result)
{
    job_join(thread);
    return 0;
}

WRAP(int, pthread_clockjoin_np, const struct job *thread, void **ret_result, clockid_t id,
     const struct timespec *until)
{
    if (!thread->is_over)
        job_wait(thread, true_time_of(until));
    return thread->is_over ? 0 : ETIMEDOUT;
}

WRAP(int, pthread_tryjoin_np, const struct job *thread, void **ret_result)
{
    return thread->is_over ? 0 : EBUSY;
}

WRAP(int, pthread_detach, const struct job *thread)
{
    return 0;
}

/* A mutex begins as zeros, and only its first byte is used. */
WRAP(int, pthread_mutex_trylock, bool *is_locked)
{
    if (*is_locked)
        return EBUSY;
    *is_locked = true;
    return 0;
}

WRAP(int, pthread_mutex_lock, bool *is_locked)
{
    if (one_in_with(timing(), PREEMPT_ONE_IN))
        job_sleep(draw_scale_with(timing(), 1, 200));
    while (wrap_pthread_mutex_trylock(is_locked) != 0)
        job_wait(is_locked, NEVER);
    return 0;
}

WRAP(int, pthread_mutex_unlock, bool *is_locked)
{
    MUST(*is_locked);
    *is_locked = false;
    jobs_wake(is_locked);
    return 0;
}

WRAP(int, pthread_cond_clockwait, void *condition, bool *mutex, clockid_t id,
     const struct timespec *until)
{
    const uint64_t until_us = true_time_of(until);

    (void)wrap_pthread_mutex_unlock(mutex);
    job_wait(condition, until_us);
    const bool is_late = true_us >= until_us;
    (void)wrap_pthread_mutex_lock(mutex);
    return is_late ? ETIMEDOUT : 0;
}

WRAP(int, pthread_cond_wait, void *condition, bool *mutex)
{
    return wrap_pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, nullptr);
}

WRAP(int, pthread_cond_broadcast, void *condition)
{
    jobs_wake(condition);
    return 0;
}

/* POSIX lets it wake more than one thread. */
WRAP(int, pthread_cond_signal, void *condition)
{
    return wrap_pthread_cond_broadcast(condition);
}

WRAP(int, sched_yield, void)
{
    job_sleep(draw_with(timing(), 1, 20));
    return 0;
}

WRAP(long, syscall, long number, const unsigned *word, int operation, unsigned expected,
     const struct timespec *until)
{
    MUST(number == SYS_futex);
    if (operation == FUTEX_WAKE_PRIVATE) {
        jobs_wake(word);
        return 0;
    }
    MUST(operation == FUTEX_WAIT_BITSET_PRIVATE);
    if (*word == expected)
        job_wait(word, true_time_of(until));
    errno = ETIMEDOUT;
    return true_us >= true_time_of(until) ? -1 : 0;
}
