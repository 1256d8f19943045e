/*
 * Check writes the place of each assertion that holds to a file, so that it can say how far a
 * crashed test came. In tests with millions of assertions, those writes take most of the time. The
 * linker sends the calls here (--wrap), and a long test records only a sample of its places.
 * Assertions that fail do not come this way.
 */
#include <stdatomic.h>

constexpr unsigned MARKS_IN_FULL = 2000;
constexpr unsigned MARKS_FOR_ONE_SAMPLE = 1000;

void record_mark(const char *file, int line) __asm__("__real__mark_point");
void sample_mark(const char *file, int line) __asm__("__wrap__mark_point");

void sample_mark(const char *file, int line)
{
    static atomic_uint n_marks; /* each test has a process of its own */
    const unsigned n = atomic_fetch_add_explicit(&n_marks, 1, memory_order_relaxed);

    if (n < MARKS_IN_FULL || n % MARKS_FOR_ONE_SAMPLE == 0)
        record_mark(file, line);
}
