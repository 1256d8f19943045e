/*
 * wrong_clock - a wall clock that a test can move, for programs started with
 * LD_PRELOAD=wrong_clock.so and WRONG_CLOCK=FILE.
 *
 * FILE holds the milliseconds that are added, as text; it may change at any time. Clocks that only
 * measure how time passes stay right, as when an administrator sets the time.
 */
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <fcntl.h>

#define NS_PER_S 1000000000L

/* Everything else in this project is hidden. */
#define SEEN __attribute__((visibility("default")))

SEEN int clock_gettime(clockid_t clock, struct timespec *ret_time);
SEEN int gettimeofday(struct timeval *restrict ret_time, void *restrict zone);
SEEN time_t time(time_t *ret_time);

static long offset_ms(void)
{
    char text[24] = "";
    const char *path = getenv("WRONG_CLOCK");
    int fd = path != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;

    if (fd < 0)
        return 0;
    (void)!read(fd, text, sizeof(text) - 1);
    (void)close(fd);
    return strtol(text, nullptr, 10);
}

int clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    long result = syscall(SYS_clock_gettime, clock, ret_time);
    if (result != 0 || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE))
        return (int)result;

    long ms = offset_ms();
    long ns = ret_time->tv_nsec + ms % 1000 * 1000000L;
    ret_time->tv_sec += ms / 1000 + (ns < 0 ? -1 : ns / NS_PER_S);
    ret_time->tv_nsec = ns < 0 ? ns + NS_PER_S : ns % NS_PER_S;
    return 0;
}

int gettimeofday(struct timeval *restrict ret_time, void *restrict)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now);
    *ret_time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

time_t time(time_t *ret_time)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (ret_time != nullptr)
        *ret_time = now.tv_sec;
    return now.tv_sec;
}
