#include "tests/sim/world/clocks.h"

#include "tests/sim/faults/strike.h"
#include "tests/sim/world/shipped.h"
#include "tests/sim/world/world.h"

static struct clock_reading reading_of(const struct world *world, const struct host *host)
{
    uint64_t wall_ms = (uint64_t)((int64_t)(WALL_START_MS + world->now_ms) + host->skew_ms);

    return (struct clock_reading){host_now_ms(world, host), wall_ms};
}

static void note_belief(struct world *world, const struct host *host)
{
    if (host->skew_ms > 0)
        world->clocks.believers |= UINT64_C(1) << host->index;
    world->clocks.has_started_behind |= host->skew_ms < 0;
}

void clocks_start(struct world *world, struct host *host)
{
    if (!world->clocks.are_steady)
        return;
    host->clock.n_validators = world->n_validators;
    host->clock.wait_max_ms = shipped_ms("clock_step_wait");
    steady_clock_start(&host->clock, reading_of(world, host));
    note_belief(world, host);
}

uint64_t clocks_read(struct world *world, struct host *host, const struct input *input)
{
    if (!world->clocks.are_steady)
        return reading_of(world, host).wall_ms;
    uint64_t block_ms = world->pool.blocks[host->committed].proposal.header.time_ms;
    host->clock.block_ms = block_ms > WALL_START_MS ? block_ms : WALL_START_MS;
    if (input->kind == INPUT_EXECUTED && input->executed.rewinds)
        steady_clock_rewind(&host->clock);
    return steady_clock_read(&host->clock, reading_of(world, host));
}

void clocks_hear(struct world *world, struct host *host, const struct host *sender)
{
    if (!world->clocks.are_steady || !sender->is_up)
        return;
    const struct clock_reading theirs = reading_of(world, sender);
    const struct clock_report report = {
        host_now_ms(world, host), steady_clock_own(&sender->clock, theirs.boot_ms), theirs.wall_ms};
    steady_clock_hear(&host->clock, sender->key, &report);
}

void clocks_set(struct world *world, const struct strike *strike)
{
    int64_t by_ms = (int64_t)strike->n * 1000;

    for (uint32_t i = 0; i < world->n_hosts; i++)
        if ((strike->from >> i % 64 & 1) != 0)
            world->hosts[i].skew_ms = strike->kind == STRIKE_CLOCKS_AHEAD ? by_ms : -by_ms;
}

void clocks_accept(struct world *world, const struct strike *strike)
{
    for (uint32_t i = 0; i < world->n_hosts && world->clocks.are_steady; i++) {
        struct host *host = &world->hosts[i];
        if ((strike->from >> i % 64 & 1) == 0 || !host->is_up)
            continue;
        (void)steady_clock_read(&host->clock, reading_of(world, host));
        steady_clock_accept(&host->clock);
        note_belief(world, host);
    }
}
