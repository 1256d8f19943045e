/* What a cluster does that has nothing to do: it makes no blocks, ends no terms, and says little.
 */
#include "tests/sim/plans/idle.h"

#include "tests/sim/plans/schedule.h"

#include <inttypes.h>

/* How long an idle chain is watched standing still: longer than what waits may stall. */
constexpr unsigned IDLE_MS = 4500;
constexpr int IDLE_WINDOWS = 4;
/* And where a liar has been: longer than a leader waits until it ends its term for others again. */
constexpr unsigned IDLE_AFTER_LIES_MS = 12000;
/* How long a last request is watched, and what follows from it. */
constexpr unsigned COST_MS = 6000;
#define COST_REQUEST (REQUESTS_MAX - 2)
/* How long somebody hears nothing; the second half is counted. */
constexpr unsigned DEAF_MS = 40000;

static uint64_t highest_term(const struct world *world)
{
    struct core_view view;
    uint64_t highest = 0;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        if (!host->is_up || world_is_faulty(world, host->key))
            continue;
        core_snapshot(host->core, &view);
        highest = view.term.term > highest ? view.term.term : highest;
    }
    return highest;
}

static uint32_t honest_blocks(const struct world *world)
{
    uint32_t n = 0;

    for (uint32_t i = 1; i < world->pool.n_blocks; i++) {
        const struct wire_header *header = &world->pool.blocks[i].proposal.header;
        uint32_t node = node_at(world, header->rank.epoch, (uint32_t)header->author);
        n += node != VALIDATOR_NONE && !world_is_faulty(world, node);
    }
    return n;
}

static bool has_liars(const struct world *world)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        if (world->hosts[i].is_up && world->hosts[i].lies != 0)
            return true;
    return false;
}

/* A leader may still wake those who had timed out, and a term end that was due; then nothing more
 * may happen. Who still lies may end terms, but makes no honest leader propose for ever. */
static void watch_standing(struct world *world)
{
    bool is_long = world->liar_keys != 0 && world->seed % 3 == 0;
    uint64_t window_ms = is_long ? IDLE_AFTER_LIES_MS : IDLE_MS;
    uint32_t n_blocks = 0;
    uint64_t n_terms = 0;

    world->stats->checks[CHECK_IDLE]++;
    for (int i = 0; i < IDLE_WINDOWS; i++) {
        uint32_t blocks_before = honest_blocks(world);
        uint64_t term_before = highest_term(world);
        schedule_run_for(world, window_ms);
        n_blocks = honest_blocks(world) - blocks_before;
        n_terms = highest_term(world) - term_before;
        if (n_blocks == 0 && n_terms == 0)
            return;
        if (has_liars(world) && (n_blocks <= 2 * n_terms + 2 || check_mute_terms(world) > 0))
            return;
    }
    check_fail(world, CHECK_IDLE,
               "%" PRIu32 " blocks proposed, %" PRIu64 " terms begun in %" PRIu64
               " ms with nothing to do",
               n_blocks, n_terms, window_ms);
}

/* Every other host stops executing: it takes part in everything but checkpoints. */
static void stop_executing(struct world *world, bool is_stuck)
{
    for (uint32_t i = 1; i < world->n_hosts; i += 2) {
        world->hosts[i].is_stuck = is_stuck;
        if (!is_stuck && world->hosts[i].is_up)
            node_execute(world, &world->hosts[i]);
    }
}

/* One more request is committed, and the last thing that belongs to it never happens: whoever waits
 * for it may ask, but not again and again. */
static void watch_costs(struct world *world)
{
    struct meter meter = {{0}, {0}};
    uint64_t term = highest_term(world);

    stop_executing(world, true);
    schedule_submit(world, COST_REQUEST, 0);
    world->net.meter = &meter;
    schedule_run_for(world, COST_MS);
    world->net.meter = nullptr;
    stop_executing(world, false);
    /* If it ended a term, the next one begins with a block, for which too few can vote. */
    if (highest_term(world) == term)
        check_cost(world, &meter, COST_MS);
}

/* One host talks and hears nothing: it is told again what it lacks, but less and less often. */
static void watch_deaf(struct world *world)
{
    uint32_t deaf = (uint32_t)(world->seed % world->n_validators);
    struct meter meter = {{0}, {0}};

    for (uint32_t i = 0; i < world->n_hosts; i++)
        world->net.is_cut[i][deaf] = true;
    schedule_submit(world, COST_REQUEST + 1, deaf + 1);
    schedule_run_for(world, DEAF_MS / 2);
    /* Where others may not sign either, the rest are no quorum, and go on asking for a new term. */
    bool is_decided = (world->checkers.requests >> (COST_REQUEST + 1) & 1) != 0;
    world->net.meter = &meter;
    schedule_run_for(world, DEAF_MS / 2);
    world->net.meter = nullptr;
    net_mend(world);
    if (is_decided)
        check_deaf(world, &meter, DEAF_MS / 2);
}

void idle_watch(struct world *world)
{
    watch_standing(world);
    /* A transcript is of what its scenario says. */
    if (world->checkers.has_failed || world->liar_keys != 0 || world->transcript != nullptr)
        return;
    if (world->seed % 4 == 1)
        watch_deaf(world);
    else
        watch_costs(world);
}
