/*
 * snapshots - all machines go back to snapshots of their disks, and start by themselves (LEAP 1 to
 * LEAP 4).
 *
 * The blocks and certificates of the lost history cease to exist, and the checkers forget all of it
 * except its highest token and revision. Only runs `with snapshots` follow rules that have leaps.
 */
#ifndef APM2_SIM_SNAPSHOTS_H
#define APM2_SIM_SNAPSHOTS_H

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/faults/strike.h"
#include "tests/sim/world/pool.h"

struct snapshots {
    bool are_taken, are_restored;
    uint64_t drawn;   /* the requests whose content was fixed */
    struct pool pool; /* its counts and its map */
    struct checkers checkers;
};

/* Cuts the power, and copies all disks, unless the cluster has never run. */
void snapshots_take(struct world *world, const struct strike *strike);
/* The machines stay off for some seconds. The same snapshots can be restored again. */
void snapshots_restore(struct world *world, const struct strike *strike);

/* Was the block made after a restore? One that the snapshots held only repeats its own grants. */
bool snapshots_are_older(const struct world *world, uint32_t block);

#endif
