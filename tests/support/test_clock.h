/*
 * test_clock - lets a test stop and advance time, so that timers fire when the test says so.
 *
 * It replaces clock_gettime for the whole program and its libraries, so only one file of a program
 * includes it. poll and sleep still wait in real time. The clocks run until they are stopped.
 */
#ifndef APM2_TESTS_TEST_CLOCK_H
#define APM2_TESTS_TEST_CLOCK_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

constexpr int64_t TEST_CLOCK_NS_PER_S = 1'000'000'000;
constexpr clockid_t TEST_CLOCKS = CLOCK_BOOTTIME + 1;

static struct {
    _Atomic int64_t shift_ns;
    _Atomic int64_t stopped_at_ns; /* 0 while it runs */
} test_clocks[TEST_CLOCKS];

static inline int64_t test_clock_read_ns(clockid_t id)
{
    const int64_t stopped_at_ns = test_clocks[id].stopped_at_ns;
    struct timespec now = {};

    if (stopped_at_ns != 0)
        return stopped_at_ns;
    (void)syscall(SYS_clock_gettime, id, &now);
    return now.tv_sec * TEST_CLOCK_NS_PER_S + now.tv_nsec + test_clocks[id].shift_ns;
}

[[gnu::visibility("default")]] int clock_gettime(clockid_t id, struct timespec *ret_time)
{
    if (id < 0 || id >= TEST_CLOCKS || id == CLOCK_PROCESS_CPUTIME_ID ||
        id == CLOCK_THREAD_CPUTIME_ID)
        return (int)syscall(SYS_clock_gettime, id, ret_time);
    const int64_t now_ns = test_clock_read_ns(id);
    *ret_time = (struct timespec){now_ns / TEST_CLOCK_NS_PER_S, now_ns % TEST_CLOCK_NS_PER_S};
    return 0;
}

static inline void test_clock_stop(void)
{
    for (clockid_t id = 0; id < TEST_CLOCKS; id++)
        test_clocks[id].stopped_at_ns = test_clock_read_ns(id);
}

/* The clocks go on from the time at which they stand. */
static inline void test_clock_run(void)
{
    for (clockid_t id = 0; id < TEST_CLOCKS; id++) {
        struct timespec now = {};
        const int64_t shown_ns = test_clock_read_ns(id);
        (void)syscall(SYS_clock_gettime, id, &now);
        test_clocks[id].shift_ns = shown_ns - (now.tv_sec * TEST_CLOCK_NS_PER_S + now.tv_nsec);
        test_clocks[id].stopped_at_ns = 0;
    }
}

static inline void test_clock_advance_ms(uint64_t duration_ms)
{
    const int64_t duration_ns = (int64_t)duration_ms * 1'000'000;

    for (clockid_t id = 0; id < TEST_CLOCKS; id++) {
        if (test_clocks[id].stopped_at_ns != 0)
            test_clocks[id].stopped_at_ns += duration_ns;
        else
            test_clocks[id].shift_ns += duration_ns;
    }
}

#endif
