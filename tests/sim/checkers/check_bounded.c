/* What waits at a host, and what it says to others, stays within bounds that do not depend on
 * how long things go wrong. */
#include "tests/sim/world/world.h"

#include <inttypes.h>

constexpr unsigned WINDOW_MS = 100;
/* Messages of a core, to one or to all, in a window, for each validator of the set; with all that
 * goes wrong some ten are seen. */
constexpr unsigned SENDS_MAX = 25;

/* For each pair of validators, in which one sends to the other: heartbeats a second, and other
 * messages for one request. Twice what is seen. */
constexpr unsigned BEATS_MAX = 5;
constexpr unsigned MESSAGES_PER_REQUEST_MAX = 6;

/* The same after healing, without heartbeats: for each block, and for each second in which votes
 * and certificates that were lost are sent again. */
constexpr unsigned MESSAGES_PER_BLOCK_MAX = 5;
constexpr unsigned MESSAGES_PER_S_MAX = 20;
/* Of one of them, on average, and for each validator that may have signed in it. */
constexpr unsigned BYTES_PER_MESSAGE_MAX = 256;
constexpr unsigned BYTES_PER_SIGNER_MAX = 64;

/* Of a core, a second, on account of one that hears nothing; twice what is seen. */
constexpr unsigned DEAF_MESSAGES_MAX = 5;

bool check_fits(struct world *world, const struct host *host, const char *what, uint32_t n_max,
                uint32_t n)
{
    world->stats->checks[CHECK_BOUNDED]++;
    if (n <= n_max)
        return true;
    check_fail(world, CHECK_BOUNDED, "r%u: %u %s", host->index, n, what);
    return false;
}

void check_sends(struct world *world, const struct host *host)
{
    struct sending *sending = &world->checkers.sending[host->index];
    uint64_t window = world->now_ms / WINDOW_MS + 1;

    if (sending->window != window)
        *sending = (struct sending){window, 0};
    sending->n++;
    if (!world_is_faulty(world, host->key))
        (void)check_fits(world, host, "messages within a moment", SENDS_MAX * world->n_validators,
                         sending->n);
}

/* All but heartbeats. */
static uint64_t count_others(const uint64_t counts[MESSAGES_END])
{
    uint64_t n = 0;

    for (int kind = 0; kind < MESSAGES_END; kind++)
        n += kind == MESSAGE_HEARTBEAT ? 0 : counts[kind];
    return n;
}

/* The bundles are left out in both: the simulator hands them out itself. */
void check_recovery(struct world *world, const struct meter *meter, uint32_t n_blocks)
{
    uint64_t n_pairs = (uint64_t)world->n_hosts * world->n_hosts;
    uint64_t seconds = (world->now_ms - world->healed_ms) / 1000 + 1;
    uint64_t messages_max =
        n_pairs * (MESSAGES_PER_BLOCK_MAX * n_blocks + MESSAGES_PER_S_MAX * seconds);
    uint64_t bytes_max =
        messages_max * (BYTES_PER_MESSAGE_MAX + BYTES_PER_SIGNER_MAX * world->n_validators);
    uint64_t messages = count_others(meter->messages) - meter->messages[MESSAGE_BUNDLES];
    uint64_t bytes = count_others(meter->bytes) - meter->bytes[MESSAGE_BUNDLES];

    world->stats->checks[CHECK_COST]++;
    if (messages > messages_max || bytes > bytes_max)
        check_fail(world, CHECK_COST,
                   "%" PRIu64 " messages with %" PRIu64 " bytes among %" PRIu32 " for %" PRIu32
                   " blocks, within %" PRIu64 " s of healing",
                   messages, bytes, world->n_hosts, n_blocks, seconds);
}

void check_deaf(struct world *world, const struct meter *meter, uint64_t ms)
{
    uint64_t others = count_others(meter->messages) - meter->messages[MESSAGE_BUNDLES];

    world->stats->checks[CHECK_COST]++;
    if (others * 1000 > DEAF_MESSAGES_MAX * world->n_hosts * ms)
        check_fail(world, CHECK_COST,
                   "%" PRIu64 " messages other than heartbeats among %" PRIu32 " in %" PRIu64
                   " ms, because one hears nothing",
                   others, world->n_hosts, ms);
}

void check_cost(struct world *world, const struct meter *meter, uint64_t ms)
{
    uint64_t n_pairs = (uint64_t)world->n_hosts * world->n_hosts;
    uint64_t beats = meter->messages[MESSAGE_HEARTBEAT];
    uint64_t others = count_others(meter->messages);

    world->stats->checks[CHECK_COST]++;
    if (beats > BEATS_MAX * n_pairs * ms / 1000 || others > MESSAGES_PER_REQUEST_MAX * n_pairs)
        check_fail(world, CHECK_COST,
                   "%" PRIu64 " heartbeats and %" PRIu64 " other messages among %" PRIu32
                   " for one request in %" PRIu64 " ms",
                   beats, others, world->n_hosts, ms);
}
