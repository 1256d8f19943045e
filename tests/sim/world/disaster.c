#include "tests/sim/world/disaster.h"

#include "tests/sim/world/member.h"
#include "tests/sim/world/world.h"

#include <inttypes.h>

constexpr unsigned REBUILD_MS = 1000;
constexpr unsigned LOOK_MS = 200;
constexpr unsigned VISIT_MS = 3000;
constexpr unsigned GONE_MS = 10000000;
/* The run's later faults count on a set that can lose one. */
constexpr unsigned MEMBERS_MIN = 4;

static uint64_t height_of(const struct world *world, uint32_t block)
{
    return world->pool.blocks[block].proposal.header.height;
}

bool disaster_has_cut(const struct world *world, uint32_t block)
{
    const struct wire_header *header = &world->pool.blocks[block].proposal.header;

    return header->rank.epoch < world->disaster.epoch && header->height > world->disaster.height;
}

/* ---- the strike ---- */

static bool may_strike(const struct world *world)
{
    return world->roster->n_recoveries == 0 && !member_is_changing(world) &&
           (world->twin_keys | world->liar_keys | world->machine_keys | world->file_keys) == 0;
}

/* At most f validators, so that they cannot go on by themselves, and only if enough others stay. */
static uint64_t choose_old(const struct world *world, uint64_t named, uint32_t *ret_n_new)
{
    uint64_t epoch = world->roster->newest, old = 0;
    uint32_t n_new = 0, n_left = faulty_max(set_of_epoch(world, epoch)->n);

    for (uint32_t i = 0; i < world->n_hosts; i++)
        n_new += !world->hosts[i].is_gone;
    for (uint32_t i = 0; i < world->n_hosts && n_left > 0 && n_new > MEMBERS_MIN; i++) {
        if ((named >> i & 1) == 0 || world->hosts[i].is_gone ||
            index_of(world, epoch, world->hosts[i].key) == VALIDATOR_NONE)
            continue;
        old |= UINT64_C(1) << i;
        n_left--;
        n_new--;
    }
    *ret_n_new = n_new;
    return old;
}

/* A new machine with new keys, and the ledger up to `tip`. */
static void rebuild(struct world *world, struct host *host, uint32_t tip)
{
    struct store *store = &host->store;
    const struct block_set proofs = store->proofs;
    const struct identity identity = identity_of(host->key, ++store->generation);

    host_crash(world, host, REBUILD_MS);
    store_born_record(world, &identity, false, &store->file);
    copy_record(&store->file_before, &store->file);
    copy_record(&store->record, &store->file);
    store->is_torn = store->has_lost_file = store->has_spare = host->is_off = false;
    store->blocks = store->proofs = (struct block_set){{0}};
    store->bodies = 0;
    store->tip = tip;
    for (uint32_t at = tip; at != 0; at = world->pool.blocks[at].parent) {
        block_set_add(&store->blocks, at);
        store->bodies |= world->pool.blocks[at].requests;
        if (block_set_has(&proofs, at))
            block_set_add(&store->proofs, at);
    }
    for (uint64_t epoch = 1; epoch <= world->roster->newest; epoch++)
        store->epochs |= (uint64_t)(set_of_epoch(world, epoch) != nullptr) << epoch;
}

static void switch_off(struct world *world, struct host *host)
{
    host_crash(world, host, GONE_MS);
    host->is_gone = true;
    host->is_off = false;
}

/* Some get an older backup than the first, and fetch the rest. */
static void rebuild_all(struct world *world, uint32_t root, bool has_older, struct members *next)
{
    next->n = 0;
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[i];
        if ((world->disaster.old >> i & 1) != 0)
            switch_off(world, host);
        if (host->is_gone)
            continue;
        bool is_older = has_older && next->n > 0 && rng_chance(&world->rng, 300);
        rebuild(world, host, is_older ? world->pool.blocks[root].parent : root);
        next->list[next->n++] = member_of(host->key, host->store.generation);
    }
}

void disaster_strike(struct world *world, const struct strike *strike)
{
    struct roster *roster = world->roster;
    const struct sim_epoch *newest = &roster->epochs[roster->newest];
    /* The backup knows the newest set: no change of the validators is undone. */
    uint64_t lowest = roster->newest == 1 ? 0 : epoch_proof_height(&newest->proof) + 1;
    uint64_t top = height_of(world, world->checkers.leases.block);
    uint32_t n_new;
    uint64_t old = choose_old(world, strike->from, &n_new);

    if (!may_strike(world) || strike->n > DISASTER_CUT_MAX || top < lowest || n_new < MEMBERS_MIN)
        return;
    uint64_t height = top < lowest + strike->n ? lowest : top - strike->n;
    uint32_t root = ancestor_at(&world->pool, world->checkers.leases.block, height);
    world->disaster = (struct disaster){.phase = DISASTER_OLD_AWAY,
                                        .until_ms = world->now_ms + 1,
                                        .epoch = roster->newest + 2,
                                        .height = height,
                                        .old = old};
    member_begin_proof(world, &roster->recovery, root);
    roster->recovery.recovery.epoch = world->disaster.epoch;
    rebuild_all(world, root, world->disaster.height > lowest, &roster->recovery.next);
    member_sign_recovery(world, &roster->recovery);
    roster->n_recoveries++;
    check_cut(world, root);
    world_say(world, 0, "T0 recovers from a backup of height %" PRIu64, world->disaster.height);
    world_schedule(world, REBUILD_MS + LOOK_MS, (struct event){.kind = EVENT_RECOVER});
    world_schedule(world, REBUILD_MS + LOOK_MS, (struct event){.kind = EVENT_RETURN});
}

/* ---- the old machines ---- */

static bool is_stored_by_all(const struct world *world)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        if (!world->hosts[i].is_gone &&
            (world->hosts[i].store.epochs >> world->disaster.epoch & 1) == 0)
            return false;
    return true;
}

void disaster_go_on(struct world *world)
{
    struct disaster *disaster = &world->disaster;
    bool is_leaving = disaster->phase == DISASTER_OLD_BACK;

    if (!is_leaving && !is_stored_by_all(world)) {
        world_schedule(world, LOOK_MS, (struct event){.kind = EVENT_RETURN});
        return;
    }
    for (uint64_t left = disaster->old; left != 0; left &= left - 1) {
        struct host *host = &world->hosts[__builtin_ctzll(left)];
        switch_off(world, host);
        if (is_leaving)
            continue;
        host->is_off = true;
        host_switch_on(world, host);
        world->stats->leases[LEASE_RETURNS]++;
    }
    disaster->phase = is_leaving ? DISASTER_OVER : DISASTER_OLD_BACK;
    if (!is_leaving)
        world_schedule(world, VISIT_MS, (struct event){.kind = EVENT_RETURN});
}
