/*
 * shifted_clock - adds SHIFTED_CLOCK_S seconds to the wall clock of a program that is started with
 * LD_PRELOAD. Monotonic clocks are not changed.
 */
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

EXPORTED int clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    long result = syscall(SYS_clock_gettime, clock, ret_time);
    if (result != 0 || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE))
        return (int)result;
    const char *seconds = getenv("SHIFTED_CLOCK_S");
    ret_time->tv_sec += seconds != nullptr ? strtol(seconds, nullptr, 10) : 0;
    return 0;
}

EXPORTED int gettimeofday(struct timeval *restrict ret_time, void *restrict zone)
{
    struct timespec now = {0};
    (void)zone;
    int result = clock_gettime(CLOCK_REALTIME, &now);
    *ret_time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return result;
}

EXPORTED time_t time(time_t *ret_time)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (ret_time != nullptr)
        *ret_time = now.tv_sec;
    return now.tv_sec;
}
