/* A recovery from a backup cuts history (disaster.h). The checkers go back to its block, but no
 * token that was granted since may ever come again. */
#include "tests/sim/world/world.h"

#include <inttypes.h>

static void forget_commits(struct world *world, uint32_t root)
{
    struct checkers *checkers = &world->checkers;
    uint32_t n = 0;

    checkers->height = world->disaster.height;
    if (checkers->acknowledged > checkers->height)
        checkers->acknowledged = checkers->height;
    checkers->requests = 0;
    for (uint32_t at = root; at != 0; at = world->pool.blocks[at].parent)
        checkers->requests |= world->pool.blocks[at].requests;
    for (uint32_t i = 0; i < checkers->n_committed; i++)
        if (!disaster_has_cut(world, checkers->with_cc[i].block))
            checkers->with_cc[n++] = checkers->with_cc[i];
    checkers->n_committed = n;
}

void check_keep_tokens(const struct checkers *lost, struct checkers *kept)
{
    kept->cut_token = lost->cut_token;
    for (uint32_t i = 0; i < N_RESOURCES; i++)
        kept->cut_token = max_u64(kept->cut_token, lost->leases.resources[i].token);
    kept->cut_revision = max_u64(lost->cut_revision, lost->leases.objects.revision);
}

void check_cut(struct world *world, uint32_t root)
{
    struct checkers *checkers = &world->checkers;

    forget_commits(world, root);
    check_keep_tokens(checkers, checkers);
    checkers->leases = checkers->past_leases[world->disaster.height % PAST_LEASES];
    world->stats->leases[LEASE_DISASTERS]++;
}

bool check_is_cut(struct world *world, const struct host *host, uint32_t block)
{
    if (!disaster_has_cut(world, block))
        return false;
    world->stats->checks[CHECK_AGREEMENT]++;
    if (!host->is_gone)
        check_fail(world, CHECK_AGREEMENT,
                   "r%u takes up height %" PRIu64 " of the history that a recovery has cut",
                   host->index, world->pool.blocks[block].proposal.header.height);
    return true;
}

void check_enters(struct world *world, const struct host *host, const struct epoch_proof *proof)
{
    if (proof->kind == EPOCH_PROOF_RECOVERY && disaster_has_cut(world, host->committed))
        check_fail(world, CHECK_LINKED, "r%u follows a recovery that has cut its blocks",
                   host->index);
}
