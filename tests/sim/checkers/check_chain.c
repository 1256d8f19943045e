/* What hosts commit, execute and owe. */
#include "tests/sim/world/member.h"
#include "tests/sim/world/world.h"

#include <inttypes.h>

/* That a request may wait once all has healed: up to f faulty leaders may come first. */
constexpr unsigned SERVED_MS = 20000;

static const struct wire_header *header_of(const struct world *world, uint32_t block)
{
    return &world->pool.blocks[block].proposal.header;
}

static bool proves(const struct world *world, const struct commit_proof *proof, uint32_t block)
{
    const struct proposal *proposal = &world->pool.blocks[block].proposal;
    struct rank proven = proof->is_child_qc ? proof->qc.parent_rank : proof->cc.rank;

    /* The block's own rank, or the first of a later term that certified it again. */
    if (!rank_eq(proven, proposal->header.rank) &&
        (proven.epoch != proposal->header.rank.epoch || proven.seq != 1 ||
         proven.term <= proposal->header.rank.term))
        return false;
    if (!proof->is_child_qc)
        return hash_eq(&proof->cc.block, &proposal->id) && independent_cc(world, &proof->cc);
    return hash_eq(&proof->qc.parent, &proposal->id) && proof->qc.rank.term == proven.term &&
           proof->qc.rank.seq == proven.seq + 1 && independent_qc(world, &proof->qc);
}

/* The first to commit at a height decides what everybody has to commit there. */
static void check_first(struct world *world, uint32_t index)
{
    struct checkers *checkers = &world->checkers;
    const struct pool_block *block = &world->pool.blocks[index];
    const struct wire_header *header = &block->proposal.header;

    checkers->committed[header->height] = index;
    if (header->height > checkers->height) {
        world->stats->commits += header->height - checkers->height;
        checkers->height = header->height;
    }
    world->stats->checks[CHECK_ONCE]++;
    uint32_t author = node_at(world, header->rank.epoch, (uint32_t)header->author);
    if (author != VALIDATOR_NONE && !world_is_faulty(world, author) &&
        (checkers->requests & block->requests) != 0)
        check_fail(world, CHECK_ONCE,
                   "an honest leader has a request committed again at height %" PRIu64,
                   header->height);
    if ((block->requests >> MALFORMED_REQUEST & 1) != 0)
        check_fail(world, CHECK_ONCE, "an invalid payload is committed at height %" PRIu64,
                   header->height);
    checkers->requests |= block->requests;
    uint32_t cited = ancestor_at(&world->pool, index, header->prev_height);
    world->stats->checks[CHECK_STATE]++;
    if (cited == NO_BLOCK || cited == index || !world->pool.blocks[cited].is_executed ||
        !hash_eq(&world->pool.blocks[cited].state, &header->prev_root))
        check_fail(world, CHECK_STATE, "height %" PRIu64 " cites a wrong state", header->height);
}

void check_commit(struct world *world, const struct host *host, uint32_t block,
                  const struct commit_proof *proof)
{
    const struct wire_header *header = header_of(world, block);
    uint64_t height = header->height;
    uint32_t *committed = &world->checkers.committed[height];

    if (world_is_faulty(world, host->key))
        return;
    world->stats->checks[CHECK_LINKED]++;
    if (height != header_of(world, host->committed)->height + 1 || height >= HEIGHTS_MAX ||
        world->pool.blocks[block].parent != host->committed) {
        check_fail(world, CHECK_LINKED, "r%u commits height %" PRIu64 " on something else",
                   host->index, height);
        return;
    }
    world->stats->checks[CHECK_PROOF]++;
    if (proof != nullptr && !proves(world, proof, block))
        check_fail(world, CHECK_PROOF, "r%u commits height %" PRIu64 " without a proof",
                   host->index, height);
    world->stats->checks[CHECK_AGREEMENT]++;
    if (check_is_cut(world, host, block))
        return;
    if (height > world->checkers.height)
        check_first(world, block);
    else if (*committed != block)
        check_fail(world, CHECK_AGREEMENT, "fork: r%u commits another block at height %" PRIu64,
                   host->index, height);
}

void check_acknowledged(struct world *world, const struct host *host, uint32_t block)
{
    uint64_t height = header_of(world, block)->height;

    if (!world_is_faulty(world, host->key) && !disaster_has_cut(world, block) &&
        height > world->checkers.acknowledged)
        world->checkers.acknowledged = height;
}

void check_checkpoint(struct world *world, const struct host *host, const struct action *action)
{
    uint32_t block = pool_find_block(&world->pool, &action->checkpoint.block);

    world->stats->checks[CHECK_STATE]++;
    if (!world_is_faulty(world, host->key) &&
        (block == NO_BLOCK || header_of(world, block)->height != action->checkpoint.height ||
         !world->pool.blocks[block].is_executed ||
         !hash_eq(&world->pool.blocks[block].state, &action->checkpoint.root)))
        check_fail(world, CHECK_STATE, "r%u: a checkpoint of another state", host->index);
}

/* Every change that can be made is made, and T0's word has come through. */
static bool check_changes_done(const struct world *world)
{
    const struct roster *roster = world->roster;

    return !member_is_changing(world) && check_is_rewound(world) &&
           world->disaster.phase == DISASTER_OVER &&
           (roster->n_recoveries == 0 || roster->newest >= roster->recovery.recovery.epoch);
}

bool check_is_done(const struct world *world)
{
    if (world->roster->n_changes + world->roster->n_recoveries > 0 && !check_changes_done(world))
        return false;
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        if (world_is_faulty(world, host->key) || host->is_gone)
            continue;
        if (!host->is_up || epoch_of(host) != world->roster->newest ||
            host->executed != host->committed ||
            (world->submitted & ~host->committed_requests) != 0 ||
            header_of(world, host->committed)->height != world->checkers.height)
            return false;
    }
    return true;
}

/* Requests that a correct host has not seen committed. */
static uint64_t unserved(const struct world *world)
{
    uint64_t waiting = 0;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        if (!world_is_faulty(world, host->key) && !host->is_gone && host->is_up)
            waiting |= world->submitted & ~host->committed_requests;
    }
    return waiting;
}

uint64_t check_mute_terms(const struct world *world)
{
    uint64_t most = 0;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        struct term in = world->checkers.term[i];
        struct term left = world->checkers.timed_out[host->key];
        if (host->is_up && !world_is_faulty(world, host->key) && left.epoch == in.epoch &&
            left.term >= in.term + most)
            most = left.term - in.term + 1;
    }
    return most;
}

void check_served(struct world *world)
{
    world->stats->checks[CHECK_SERVED]++;
    for (uint64_t left = unserved(world); left != 0; left &= left - 1) {
        uint32_t request = (uint32_t)__builtin_ctzll(left);
        uint64_t since_ms = world->submitted_ms[request];
        since_ms = since_ms > world->served_from_ms ? since_ms : world->served_from_ms;
        uint64_t waited_ms = world->now_ms > since_ms ? world->now_ms - since_ms : 0;
        if (waited_ms > world->stats->served_max_ms)
            world->stats->served_max_ms = waited_ms;
        if (waited_ms > SERVED_MS)
            check_fail(world, CHECK_SERVED,
                       "request %" PRIu32 " has waited for %" PRIu64 " ms in a good network",
                       request, waited_ms);
    }
}

void check_end(struct world *world)
{
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        if (world_is_faulty(world, host->key) || host->is_gone)
            continue;
        world->stats->checks[CHECK_NOTHING_LOST]++;
        uint64_t height = header_of(world, host->executed)->height;
        if (height < world->checkers.acknowledged)
            check_fail(world, CHECK_NOTHING_LOST,
                       "r%u ends at height %" PRIu64 " of %" PRIu64 " acknowledged", host->index,
                       height, world->checkers.acknowledged);
    }
}
