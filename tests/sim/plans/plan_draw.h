/*
 * plan_draw - a plan in the making: how a seed becomes a schedule. For plan_*.c only.
 */
#ifndef APM2_SIM_PLAN_DRAW_H
#define APM2_SIM_PLAN_DRAW_H

#include "tests/sim/plans/plan.h"
#include "tests/sim/world/rng.h"

struct draw {
    struct plan *plan;
    struct rng rng;
    uint32_t n_hosts;
    uint64_t faults_on;
    bool is_lasting; /* pauses between strikes, and so what they do, are many times longer */
    uint64_t at_ms;
    /* Every other strike ends what the last one began. */
    bool is_losing, is_split, is_slow, is_disk_slow;
    uint64_t starved, absent;
    uint64_t store_keys; /* at most f databases are set back */
};

/* plan_strikes.c: those of the classes that are on, and what clients submit. */
void draw_strikes(struct draw *draw);
void draw_requests(struct draw *draw, uint32_t n_requests);

#endif
