/* The hosts' clocks, and sleeping. */
#include <time.h>
#include <unistd.h>

#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

#define FIRST_WALL_US (1800000000 * SECOND)
/* So many readings take a microsecond, so that a loop which only watches the clock ends. */
constexpr unsigned READINGS_PER_US = 8;

uint64_t true_wall_ms(void)
{
    return (FIRST_WALL_US + true_us) / MS;
}

static uint64_t us_of(const struct timespec *time)
{
    return (uint64_t)time->tv_sec * SECOND + (uint64_t)time->tv_nsec / 1000;
}

uint64_t true_time_of(const struct timespec *time)
{
    if (time == nullptr || time->tv_sec >= INT32_MAX)
        return NEVER;
    return us_of(time) - this_host()->uptime_offset_us;
}

WRAP(int, clock_gettime, clockid_t id, struct timespec *ret_time)
{
    static uint32_t n_readings;

    if (this_job == nullptr)
        return real_clock_gettime(id, ret_time);
    const struct host *host = this_host();
    true_us += ++n_readings % READINGS_PER_US == 0;
    uint64_t us =
        true_us + (id == CLOCK_REALTIME
                       ? FIRST_WALL_US + (uint64_t)(host->wall_error_us + this_job->wall_error_us)
                       : host->uptime_offset_us);
    *ret_time = (struct timespec){(time_t)(us / SECOND), (long)(us % SECOND) * 1000};
    return 0;
}

WRAP(int, nanosleep, const struct timespec *duration, struct timespec *ret_left)
{
    job_sleep(us_of(duration));
    return 0;
}

WRAP(int, usleep, useconds_t duration_us)
{
    job_sleep(duration_us);
    return 0;
}
