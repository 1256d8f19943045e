/*
 * chance - the random streams of a run.
 *
 * Each stream follows from the seed and a name, such as "host n2" or "step 7 of approval on c1", so
 * one more draw in one stream changes no other. A job has three:
 *
 *   choices   what the test decides, such as settings, the size of a fault, or a client's next call
 *   timing    when the scheduler runs the job
 *   bytes     what the product takes for random bytes
 *
 * A run's schedule is a second number beside its seed. It changes all streams but the choices, so
 * the schedules of one seed are the same test with other interleavings.
 *
 * Never draw twice in one expression: compilers differ in the order of evaluation.
 */
#ifndef APM2_WHOLE_CHANCE_H
#define APM2_WHOLE_CHANCE_H

#include "tests/sim/world/rng.h"
#include "tests/whole/system/trace.h"

struct chance {
    uint64_t name, n_children;
    struct rng choices, timing, bytes;
};

void chance_begin(uint64_t seed, uint64_t schedule);
/* For a job that the running one starts. It is named after its parent. */
struct chance chance_of_child(void);
/* Gives the running job the streams of this name, from their beginning. */
PRINTF_LIKE(1) void chance_use(const char *format, ...);
/* The choices of this name, for a decision that no job's streams may affect. */
PRINTF_LIKE(1) struct rng chance_named(const char *format, ...);
/* For the delays of a link, a disk or a database, which `subject` tells apart. The stream depends
 * on the schedule and, coarsely, on the time, but not on earlier draws. */
struct rng chance_now(const char *kind, uint64_t subject);

/* The streams of the running job. */
struct rng *choices(void);
struct rng *timing(void);

static inline uint32_t draw_with(struct rng *rng, uint32_t low, uint32_t high)
{
    return (uint32_t)rng_between(rng, low, high);
}

/* Each order of magnitude is about as likely as the others. `low` is at least 1. */
uint32_t draw_scale_with(struct rng *rng, uint32_t low, uint32_t high);

static inline bool one_in_with(struct rng *rng, uint32_t n)
{
    return n > 0 && rng_below(rng, n) == 0;
}

static inline uint32_t draw(uint32_t low, uint32_t high)
{
    return draw_with(choices(), low, high);
}

static inline uint32_t draw_scale(uint32_t low, uint32_t high)
{
    return draw_scale_with(choices(), low, high);
}

static inline bool one_in(uint32_t n)
{
    return one_in_with(choices(), n);
}

#define DRAW_FROM(array) ((array)[rng_below(choices(), N_ELEMENTS(array))])

#endif
