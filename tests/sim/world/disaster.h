/*
 * disaster - every machine is lost. T0 brings the cluster back from a backup, on new keys (EPOCH
 * 7).
 *
 * The backup lacks the newest blocks, so the checkers forget those: all but the tokens that they
 * granted. Some old machines turn out to have survived, with their keys and all their blocks. They
 * return once the new validators have stored the recovery, and are switched off a few seconds
 * later.
 *
 * It strikes at most once in a run, and only if no validator is faulty: before the recovery is in
 * force, nothing keeps a liar from bringing the cut blocks back, and T0 would have to sign again.
 */
#ifndef APM2_SIM_DISASTER_H
#define APM2_SIM_DISASTER_H

#include "tests/sim/faults/strike.h"

/* The most that a backup lacks. */
#define DISASTER_CUT_MAX 4u

/* All zero: there was none. */
struct disaster {
    enum { DISASTER_OVER, DISASTER_OLD_AWAY, DISASTER_OLD_BACK } phase;
    uint64_t until_ms; /* messages that were sent before reach no new machine */
    uint64_t epoch;    /* that the recovery opens */
    uint64_t height;   /* of the backup */
    uint64_t old;      /* the hosts that survived, a bit each */
};

/* The hosts of `from` survive; the backup lacks `n` blocks. */
void disaster_strike(struct world *world, const struct strike *strike);
/* EVENT_RETURN: the old machines come back, or leave for good. */
void disaster_go_on(struct world *world);

/* Is the block of the history that the recovery has cut? */
bool disaster_has_cut(const struct world *world, uint32_t block);

#endif
