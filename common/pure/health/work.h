/*
 * work - which validators work, and which of them the cluster can do without (PROBE 1 to PROBE 3).
 *
 * Pure. This is the one judgement behind the status, /readyz, `node can-stop`, upgrades and the
 * alerts. A decision needs one leader that exchanges messages with a quorum, in both directions.
 * The followers need not reach one another. All sets have a bit for each validator.
 */
#ifndef APM2_WORK_H
#define APM2_WORK_H

#include "common/pure/health/facts.h"

/* Blocks may be timed this far ahead of a validator's clock (VOTE 6). */
constexpr int CLOCK_CRITICAL_MS = 5000;

struct work {
    uint64_t heard;   /* by this node, which counts itself */
    uint64_t present; /* heard, or passed on by another validator */
    uint64_t able;    /* present, and would vote for the next block if it reached them */
    uint64_t working; /* able, and linked to a leader that has a quorum, or else to the best one */
    uint64_t counted; /* working; if those are too few while blocks commit, also their voters */
    uint64_t steady;  /* working without any delay or doubt, so that maintenance may rely on them */
    uint64_t spare;   /* without any one of these, f + 1 steady ones still have a steady quorum */
    uint64_t links[VALIDATORS_MAX]; /* with whom each able validator exchanges messages */
};

void work_judge(const struct facts *facts, struct work *ret_work);

/* How far the middle one of all known clocks is ahead of this node's. Clocks are compared with it,
 * so that all nodes blame the same one. */
int64_t work_middle_clock_ms(const struct facts *facts);

/* False: it signs probes, and yet blocks were decided without a vote of its own all the while. */
bool work_is_voting(const struct validator_facts *validator, uint64_t committed_ms,
                    uint64_t idle_ms);

/* A validator that is not heard for this long is away. It sends something twice per round_timeout
 * (TIMER 1). */
uint64_t work_silence_ms(uint64_t round_timeout_ms);
uint64_t work_probe_period_ms(uint64_t round_timeout_ms);
/* A validator without a new probe for this long does not work. A fault shows in the judgement
 * within this time, so maintenance may begin if a validator is spare before and after it. */
uint64_t work_idle_ms(uint64_t round_timeout_ms);

#endif
