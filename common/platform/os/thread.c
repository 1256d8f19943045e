#include "common/platform/os/thread.h"

#include <signal.h>

#include "common/pure/base/must.h"

bool thread_start(pthread_t *ret_thread, void *(*run)(void *argument), void *argument)
{
    sigset_t all, before;

    (void)sigfillset(&all);
    MUST(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
    bool is_started = pthread_create(ret_thread, nullptr, run, argument) == 0;
    MUST(pthread_sigmask(SIG_SETMASK, &before, nullptr) == 0);
    return is_started;
}
