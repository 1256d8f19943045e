/*
 * trace - a run's random choices, its trace, its counts and its failure.
 */
#ifndef APM2_WHOLE_TRACE_H
#define APM2_WHOLE_TRACE_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"
#include "tests/sim/world/rng.h"

#define PRINTF_LIKE(at) __attribute__((format(printf, at, (at) + 1)))
#define COUNTS_MAX 1024u

/* Shared between the program and the process of each seed. */
struct totals {
    uint64_t simulated_us;
    struct count {
        char name[64];
        uint64_t n;
    } counts[COUNTS_MAX];
};

enum trace_level { TRACE_NOTHING, TRACE_EVENTS, TRACE_MESSAGES };

/* Never draw twice in one expression: compilers differ in the order of evaluation. */
extern struct rng run_rng;
extern enum trace_level trace_level;

static inline uint32_t draw(uint32_t low, uint32_t high)
{
    return (uint32_t)rng_between(&run_rng, low, high);
}

static inline bool one_in(uint32_t n)
{
    return n > 0 && rng_below(&run_rng, n) == 0;
}

#define DRAW_FROM(array) ((array)[rng_below(&run_rng, N_ELEMENTS(array))])

/* Each order of magnitude is about as likely as the others. `low` is at least 1. */
uint32_t draw_scale(uint32_t low, uint32_t high);

struct phrase {
    char text[1024];
};

/* Like printf. Single quotes become double quotes, so that JSON needs no backslashes. */
PRINTF_LIKE(1) struct phrase phrase(const char *format, ...);

void trace_begin(uint64_t seed, struct totals *totals);
/* One line, with the time and the host of the running job. */
PRINTF_LIKE(1) void trace(const char *format, ...);
/* For --counts, which shows what the seeds have reached. Returns the new count. */
uint64_t trace_count(const char *kind, const char *name);

/* These two end the seed's process. */
[[noreturn]] PRINTF_LIKE(2) void violation(const char *promise, const char *format, ...);
[[noreturn]] void trace_pass(void);

#endif
