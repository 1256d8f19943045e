/*
 * steady_clock - the time that a validator goes by: its wall clock, guarded against steps and
 * checked against the other validators (CLOCK 1 to CLOCK 4).
 *
 * Pure; it stands in front of the core, which gets the result as `wall_ms`. Each clock is kept as
 * its lead over this host's boot clock, which nobody sets and which runs on during a suspension.
 */
#ifndef APM2_STEADY_CLOCK_H
#define APM2_STEADY_CLOCK_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* Clocks agree if they differ by at most this. */
#define CLOCK_TOLERANCE_MS 1000

struct clock_reading {
    uint64_t boot_ms, wall_ms;
};

/* What a peer's clocks said when our boot clock said `boot_ms`. */
struct clock_report {
    uint64_t boot_ms, own_ms, wall_ms;
};

struct steady_clock {
    /* Set by the owner at any time. */
    uint32_t n_validators; /* 0 while the node loads its blocks: no peer counts */
    uint64_t wait_max_ms;  /* the longest time for which a step is distrusted */
    uint64_t block_ms;     /* the time of the newest committed block */

    uint64_t started_ms;  /* boot clock */
    uint64_t read_ms;     /* boot clock at the last reading */
    int64_t wall_lead_ms; /* the wall clock */
    int64_t own_lead_ms;  /* the wall clock without a step that is distrusted */
    int64_t used_lead_ms; /* the own time, or the peers' if they overrule it */
    uint64_t stepped_ms;  /* boot clock at the last step, or at the start */
    bool is_confirmed;    /* the wall clock, since then */
    uint64_t rewinding_until_ms;
    struct peer_clock {
        bool is_known;
        uint64_t heard_ms;
        int64_t own_lead_ms, wall_lead_ms;
        uint64_t unsettled_until_ms; /* set when its own time jumps away from ours */
    } peers[VALIDATORS_MAX];
};

/* Keeps the owner's fields, and forgets everything else. */
void steady_clock_start(struct steady_clock *clock, struct clock_reading now);
/* Returns the time to go by. The calls that change the clock take effect here. */
uint64_t steady_clock_read(struct steady_clock *clock, struct clock_reading now);

void steady_clock_hear(struct steady_clock *clock, uint32_t peer,
                       const struct clock_report *report);
/* The peer at place i stood at was[i] before; VALIDATORS_MAX: it is new. */
void steady_clock_renumber(struct steady_clock *clock, const uint32_t was[VALIDATORS_MAX]);

/* An operator says that the wall clock is right, as it was last read. */
void steady_clock_accept(struct steady_clock *clock);
/* The validators have decided that block time goes back to their wall clocks (CLOCK 4). */
void steady_clock_rewind(struct steady_clock *clock);

/* ---- Unix times at `boot_ms`, by the last reading ---- */

uint64_t steady_clock_now(const struct steady_clock *clock, uint64_t boot_ms);
/* What this validator tells the others. */
uint64_t steady_clock_own(const struct steady_clock *clock, uint64_t boot_ms);
/* Not later than the time of some honest validator, as far as the others' times are known. */
uint64_t steady_clock_agreed(const struct steady_clock *clock, uint64_t boot_ms);
/* A time that the clocks of a quorum have reached, or 0 while fewer are known. */
uint64_t steady_clock_confirmed(const struct steady_clock *clock, uint64_t boot_ms);
/* The median of the validators' wall clocks, with all their steps. */
uint64_t steady_clock_walls(const struct steady_clock *clock, uint64_t boot_ms);

/* The step that is distrusted: how far the wall clock is ahead of the own time. 0: there is none.
 */
static inline int64_t steady_clock_step_ms(const struct steady_clock *clock)
{
    return clock->wall_lead_ms - clock->own_lead_ms;
}
/* How much longer it is distrusted. */
uint64_t steady_clock_wait_ms(const struct steady_clock *clock);

#endif
