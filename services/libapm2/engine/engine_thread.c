/* The thread that gives an engine its turns. */
#include <errno.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/pure/base/must.h"
#include "common/platform/os/thread.h"
#include "services/libapm2/engine/engine.h"

constexpr unsigned YIELDS_MAX = 100;
constexpr unsigned WAKER_PAUSE_US = 100;

/* The mutex is not fair, so a busy engine yields until others have had it. */
static void *run(void *argument)
{
    struct engine *engine = argument;
    struct engine_sleep sleep;
    eventfd_t count;

    while (engine_turn(engine, &sleep)) {
        if (io_wait(sleep.sockets, sleep.n_sockets, engine->wake_fd, (int)sleep.ms))
            (void)eventfd_read(engine->wake_fd, &count);
        for (uint32_t i = 0; i < YIELDS_MAX && atomic_load(&engine->n_at_mutex) > 0; i++)
            (void)sched_yield();
    }
    return nullptr;
}

bool engine_thread_start(struct engine *engine, struct apm2_error_detail *ret_detail)
{
    engine->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (engine->wake_fd < 0)
        return apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS, NO_DESCRIPTOR_TEXT);
    if (thread_start(&engine->thread, run, engine))
        return true;
    (void)close(engine->wake_fd);
    return apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS,
                     "no thread can be started; raise the limit on processes (ulimit -u, or the "
                     "container's) or on memory (ulimit -v)");
}

void engine_thread_wake(struct engine *engine)
{
    (void)eventfd_write(engine->wake_fd, 1);
}

void engine_thread_join(struct engine *engine)
{
    MUST(pthread_join(engine->thread, nullptr) == 0);
    while (atomic_load(&engine->n_waking) > 0)
        (void)usleep(WAKER_PAUSE_US);
    (void)close(engine->wake_fd);
}

bool engine_wait(struct engine *engine, pthread_cond_t *condition, uint64_t until_ms)
{
    uint64_t now_ms = io_now_ms();
    uint64_t mono_ms =
        min_u64(after_ms(clock_mono_ms(), max_u64(until_ms, now_ms) - now_ms), INT64_MAX);
    const struct timespec until = {(time_t)(mono_ms / 1000), (long)(mono_ms % 1000) * 1000000};

    engine_hand_over(engine);
    int error = pthread_cond_clockwait(condition, &engine->mutex, CLOCK_MONOTONIC, &until);
    MUST(error == 0 || error == ETIMEDOUT);
    return error == 0;
}
