/* Runs with wrong clocks, judged by the true time, which no host knows: block time stays near it,
 * and a holder that counts its TTL is never surprised (CLOCK 1 to CLOCK 6). */
#include "tests/sim/world/world.h"

#include <inttypes.h>

/* Such runs draw no smaller step. */
constexpr unsigned JUMP_MS = 3000000;

static const struct pool_block *block_at(const struct world *world, uint32_t block)
{
    return &world->pool.blocks[block];
}

/* CLOCK 5. A leader that started behind dates its block as early as it may. */
static uint64_t lag_max_ms(const struct world *world)
{
    uint32_t n_failed = world->checkers.n_tcs;

    return world->clocks.has_started_behind ? UINT64_C(2000) << (n_failed < 4 ? n_failed : 4) : 0;
}

static bool is_after_rewind(const struct world *world, const struct wire_header *header)
{
    return world->clocks.rewound_epoch != 0 && header->rank.epoch >= world->clocks.rewound_epoch;
}

/* nullptr: the block may have its time. */
static const char *time_fault(const struct world *world, const struct pool_block *block)
{
    const struct wire_header *header = &block->proposal.header;
    const struct wire_header *parent = &block_at(world, block->parent)->proposal.header;
    uint64_t true_ms = WALL_START_MS + block->made_ms;
    bool rewinds = is_after_rewind(world, header) && !is_after_rewind(world, parent);
    bool may_be_ahead =
        !is_after_rewind(world, header) &&
        (uint32_t)__builtin_popcountll(world->clocks.believers) > faulty_max(world->n_validators);

    if (!rewinds && header->time_ms <= parent->time_ms)
        return "goes back";
    if (header->time_ms + lag_max_ms(world) < true_ms)
        return "is old";
    if (header->time_ms > true_ms && !may_be_ahead &&
        (rewinds || header->time_ms != parent->time_ms + 1))
        return "is ahead";
    return nullptr;
}

void check_true_time(struct world *world, uint32_t block)
{
    const struct wire_header *header = &block_at(world, block)->proposal.header;
    const char *fault = time_fault(world, block_at(world, block));

    if (fault != nullptr)
        check_fail(world, CHECK_TIME, "height %" PRIu64 ": its time %s", header->height, fault);
}

bool check_has_jumped(const struct world *world, uint32_t block)
{
    const struct pool_block *pooled = block_at(world, block);

    return pooled->proposal.header.time_ms >
           block_at(world, pooled->parent)->proposal.header.time_ms + JUMP_MS;
}

uint64_t check_promise_ms(const struct world *world, uint32_t block, uint64_t ttl_ms)
{
    uint64_t end_ms = block_at(world, block)->made_ms + ttl_ms, lag_ms = lag_max_ms(world);

    return world->clocks.are_steady && end_ms > lag_ms ? end_ms - lag_ms : 0;
}

bool check_is_rewound(const struct world *world)
{
    const struct checkers *checkers = &world->checkers;

    return world->clocks.rewound_epoch == 0 ||
           is_after_rewind(
               world, &block_at(world, checkers->committed[checkers->height])->proposal.header);
}
