#include "services/anti-entropy/worker/thread.h"

#include <stdlib.h>
#include <time.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "services/anti-entropy/worker/worker.h"

constexpr int STOP_S = 2;

struct worker_thread {
    pthread_t id;
    struct worker *worker;
};

static void *run(void *argument)
{
    struct worker *worker = argument;

    for (uint64_t wait_ms = 0; channel_wait(worker->channel, wait_ms);)
        wait_ms = worker_turn(worker);
    return nullptr;
}

struct worker_thread *worker_thread_start(struct channel *channel, const char *conninfo,
                                          const char *node)
{
    struct worker_thread *thread = mem_new(1, sizeof(*thread));

    thread->worker = worker_new(channel, conninfo, node);
    if (thread_start(&thread->id, run, thread->worker))
        return thread;
    worker_destroy(&thread->worker);
    free(thread);
    return nullptr;
}

bool worker_thread_stop(struct worker_thread **thread)
{
    struct timespec until;

    if (*thread == nullptr)
        return true;
    channel_close((*thread)->worker->channel);
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += STOP_S;
    const bool has_ended =
        pthread_clockjoin_np((*thread)->id, nullptr, CLOCK_MONOTONIC, &until) == 0;
    if (has_ended)
        worker_destroy(&(*thread)->worker);
    free(*thread);
    *thread = nullptr;
    return has_ended;
}
