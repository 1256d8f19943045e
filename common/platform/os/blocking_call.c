#include "common/platform/os/blocking_call.h"

#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"

struct blocking_call {
    void (*run)(void *work);
    void (*release)(void *work);
    void *work;
    int fd;
    atomic_bool is_done;
    atomic_uint owners; /* the thread and the caller */
};

static void let_go(struct blocking_call *call)
{
    if (atomic_fetch_sub(&call->owners, 1) > 1)
        return;
    call->release(call->work);
    (void)close(call->fd);
    free(call);
}

static void *thread_main(void *argument)
{
    struct blocking_call *call = argument;
    const uint64_t one = 1;

    call->run(call->work);
    atomic_store(&call->is_done, true);
    MUST(write(call->fd, &one, sizeof(one)) == sizeof(one));
    let_go(call);
    return nullptr;
}

static bool start_thread(struct blocking_call *call)
{
    pthread_t thread;

    if (!thread_start(&thread, thread_main, call))
        return false;
    MUST(pthread_detach(thread) == 0);
    return true;
}

struct blocking_call *blocking_call_start(void (*run)(void *work), void (*release)(void *work),
                                          void *work)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (fd < 0)
        return nullptr;
    struct blocking_call *call = mem_new(1, sizeof(*call));
    *call = (struct blocking_call){.run = run, .release = release, .work = work, .fd = fd};
    atomic_init(&call->owners, 2);
    if (start_thread(call))
        return call;
    (void)close(fd);
    free(call);
    return nullptr;
}

int blocking_call_fd(const struct blocking_call *call)
{
    return call->fd;
}

bool blocking_call_is_done(const struct blocking_call *call)
{
    return atomic_load(&call->is_done);
}

void blocking_call_end(struct blocking_call **call)
{
    if (*call != nullptr)
        let_go(*call);
    *call = nullptr;
}
