#include "tests/sim/world/snapshots.h"

#include "tests/sim/world/world.h"

/* A liar can date the lost history's last leap ahead, and the next one back (LEAP 4). */
constexpr unsigned RESTORE_MS = TIME_AHEAD_MAX_MS + 1500;

static void cut_power(struct world *world, uint64_t for_ms)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        host_crash(world, &world->hosts[i], for_ms + rng_between(&world->rng, 5, 400));
    world->disaster.until_ms = world->now_ms + 1;
}

void snapshots_take(struct world *world, const struct strike *)
{
    /* A real node writes a probe at once. These hosts may still look new before the first block. */
    if (!world_has(world, FAULT_SNAPSHOTS) || world->checkers.acknowledged == 0)
        return;
    cut_power(world, 0);
    for (uint32_t i = 0; i < world->n_hosts; i++)
        store_backup(&world->hosts[i]);
    world->snapshots.are_taken = true;
    world->snapshots.drawn = world->clients.drawn;
    world->snapshots.pool = world->pool;
    world->snapshots.checkers = world->checkers;
}

void snapshots_restore(struct world *world, const struct strike *)
{
    struct snapshots *snapshots = &world->snapshots;

    if (!snapshots->are_taken)
        return;
    cut_power(world, RESTORE_MS);
    for (uint32_t i = 0; i < world->n_hosts; i++)
        store_restore(&world->hosts[i], true, true);
    check_keep_tokens(&world->checkers, &snapshots->checkers);
    world->checkers = snapshots->checkers;
    world->pool = snapshots->pool;
    world->clients.drawn = snapshots->drawn;
    struct pool_block *blocks = world->pool.blocks;
    for (uint32_t i = 0; i < world->pool.n_blocks; i++)
        if (blocks[i].proposal.header.height >
            blocks[world->checkers.leases.block].proposal.header.height)
            blocks[i].is_executed = false;
    snapshots->are_restored = true;
    world_say(world, 0, "all hosts are back at their snapshots");
}

bool snapshots_are_older(const struct world *world, uint32_t block)
{
    return world->snapshots.are_restored && block >= world->snapshots.pool.n_blocks;
}
