#include "tests/sim/world/host.h"

#include "tests/sim/world/world.h"

/* Longer than any run. */
constexpr unsigned OFF_MS = 100000000;

uint64_t host_now_ms(const struct world *world, const struct host *host)
{
    int64_t drift_ms = (int64_t)world->now_ms * host->drift_ppm / 1000000;

    return (uint64_t)((int64_t)(world->now_ms + host->clock_ms) + drift_ms);
}

struct tip tip_of(const struct pool *pool, uint32_t block)
{
    const struct proposal *proposal = &pool->blocks[block].proposal;

    return (struct tip){
        .rank = proposal->header.rank,
        .block = proposal->id,
        .height = proposal->header.height,
        .time_ms = proposal->header.time_ms,
        .author = proposal->header.author,
        .handoff = header_handoff(&proposal->header),
        .next_set = proposal->header.next_set,
    };
}

uint32_t ancestor_at(const struct pool *pool, uint32_t block, uint64_t height)
{
    while (block != NO_BLOCK && pool->blocks[block].proposal.header.height > height)
        block = pool->blocks[block].parent;
    if (block == NO_BLOCK || pool->blocks[block].proposal.header.height != height)
        return NO_BLOCK;
    return block;
}

/* What the record says to be certified, if its block was stored: what that chain holds does not
 * wait in the mempool. */
static uint32_t stored_head(const struct world *world, const struct host *host)
{
    const struct store *store = &host->store;
    uint32_t head = pool_find_block(&world->pool, &store->signer.high_qc.block);

    return head != NO_BLOCK && block_set_has(&store->blocks, head) ? head : store->tip;
}

/* Whatever a process holds in memory, from what its disk held. */
static void forget(struct world *world, struct host *host)
{
    const struct store *store = &host->store;

    host->tick_ms = UINT64_MAX;
    host->n_writes = 0;
    host->known = store->bodies;
    host->held = store->blocks;
    host->proven = store->proofs;
    host->epochs = store->epochs;
    if (store->signer.epoch > 1)
        host->epochs |= UINT64_C(1) << store->signer.epoch;
    host->head = stored_head(world, host);
    host->committed = host->executed = store->tip;
    host->is_executing = host->is_fetching = false;
    host->committed_requests = 0;
    host->n_waiting = 0;
    host->pending.any = host->pending.any_config = false;
    host->pending.oldest_ms = 0;
    host->looked.resend_ms = 0;
    /* Monotonic clocks start anywhere at each boot, but never at 0. */
    host->clock_ms = rng_between(&world->rng, 1000, 1000000);
    for (uint32_t r = 0; r < REQUESTS_MAX; r++)
        node_note_arrival(world, host, r);
    for (uint32_t at = store->tip; at != NO_BLOCK; at = world->pool.blocks[at].parent)
        host->committed_requests |= world->pool.blocks[at].requests;
}

/* Blocks above the committed one that the store has, oldest first. */
static void restore_blocks(struct world *world, struct host *host)
{
    uint64_t height = world->pool.blocks[host->store.tip].proposal.header.height;
    uint32_t boot = host->boot;

    for (uint32_t i = 1; i < world->pool.n_blocks && host->boot == boot; i++) {
        const struct proposal *proposal = &world->pool.blocks[i].proposal;
        bool is_config_tip = i == host->store.tip && !hash_is_zero(&proposal->header.next_set);
        if (!block_set_has(&host->store.blocks, i) ||
            (proposal->header.height <= height && !is_config_tip))
            continue;
        struct input input = {.kind = INPUT_PROPOSAL, .from = VALIDATOR_NONE};
        input.proposal = proposal;
        host_input(world, host, &input);
    }
}

/* State roots that the replay of the stored blocks went through. */
static void restore_roots(struct world *world, struct host *host)
{
    uint64_t height = world->pool.blocks[host->store.tip].proposal.header.height;

    for (uint32_t n = 0; n <= height && n < EXECUTED_ROOTS; n++)
        core_restore_root(host->core, height - n, executor_root(world, host, height - n));
}

/* Why the tip is committed, if the store knows. */
static void restore_proof(struct world *world, struct host *host)
{
    const struct commit_proof *proof = &world->pool.blocks[host->store.tip].proof;
    struct input input = {.kind = INPUT_CC, .from = VALIDATOR_NONE};

    if (!block_set_has(&host->store.proofs, host->store.tip))
        return;
    if (proof->is_child_qc) {
        input.kind = INPUT_QC;
        input.qc = &proof->qc;
    } else {
        input.cc = &proof->cc;
    }
    host_input(world, host, &input);
}

static uint32_t self_at_genesis(const struct world *world, const struct host *host)
{
    struct hash instance = identity_of(host->key, 0).instance;
    bool is_pinned = hash_eq(&instance, &host->store.signer.instance);

    return is_pinned && host->key < world->n_validators ? host->key : VALIDATOR_NONE;
}

/* Of the tip's epoch: the newest whose root the store has executed. */
static const struct epoch_proof *proof_of_tip(const struct world *world, const struct host *host)
{
    uint64_t height = world->pool.blocks[host->store.tip].proposal.header.height;

    for (uint32_t epoch = EPOCHS_MAX - 1; epoch > 1; epoch--) {
        const struct epoch_proof *proof = &world->roster->epochs[epoch].proof;
        if ((host->epochs >> epoch & 1) != 0 && epoch_proof_height(proof) <= height)
            return proof;
    }
    return nullptr;
}

void host_give_proof(struct world *world, struct host *host)
{
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = VALIDATOR_NONE};

    for (uint64_t epoch = epoch_of(host) + 1; epoch < EPOCHS_MAX; epoch++) {
        if ((host->epochs >> epoch & 1) == 0)
            continue;
        input.epoch_proof = &world->roster->epochs[epoch].proof;
        host_input(world, host, &input);
        return;
    }
}

static void give_spare(struct world *world, struct host *host)
{
    struct input input = {.kind = INPUT_IDENTITY, .from = VALIDATOR_NONE};

    if (!host->store.has_spare)
        return;
    input.identity = host->store.spare;
    host_input(world, host, &input);
}

static void start(struct world *world, struct host *host)
{
    struct core_config config = world->config;
    struct tip committed = tip_of(&world->pool, host->store.tip);
    struct input tick = {.kind = INPUT_TICK, .from = VALIDATOR_NONE};
    uint32_t boot = host->boot;

    host->is_up = true;
    /* A crash does not come alone: the next start is in the middle of repairs. */
    if (world_has(world, FAULT_CRASH) && !world->is_healed && rng_chance(&world->rng, 300))
        host->doom = 1 + rng_below(&world->rng, 25);
    forget(world, host);
    clocks_start(world, host);
    check_booted(world, host);
    config.self = self_at_genesis(world, host);
    config.epoch_proof = proof_of_tip(world, host);
    config.nonce = host->nonce = rng_next(&world->rng);
    host->answered = 0;
    executor_start(world, host);
    struct executed_root executed = {committed.height,
                                     *executor_root(world, host, committed.height)};
    core_init(host->core, &config, &host->store.signer, &committed, &executed);
    restore_roots(world, host);
    if (executor_rewinds(world, host))
        core_restore_rewind(host->core);
    host_input(world, host, &tick);
    if (host->boot == boot)
        give_spare(world, host);
    if (host->boot == boot)
        host_give_proof(world, host);
    if (host->boot == boot)
        restore_proof(world, host);
    if (host->boot == boot)
        restore_blocks(world, host);
    if (host->boot == boot)
        node_look_pending(world, host);
}

void host_boot(struct world *world, struct host *host)
{
    start(world, host);
}

void host_restart(struct world *world, struct host *host, bool is_decided)
{
    struct event event = {.kind = EVENT_RESTART, .host = (uint16_t)host->index, .boot = host->boot};

    event.arg = 1;
    if (!is_decided) {
        world->stats->checks[CHECK_NO_OBSERVER]++;
        switch (store_reconcile(world, host)) {
        case SAFETY_START_FILE:
            break;
        case SAFETY_START_REPAIR:
            world_schedule(world, rng_between(&world->rng, 0, 20), event);
            return;
        case SAFETY_START_OBSERVE:
            if (((world->twin_keys | world->liar_keys) >> host->key & 1) != 0)
                host->store.signer.observing = false; /* whatever it said */
            if (world_may_observe(world, host->key))
                break;
            if (host->store.has_lost_file)
                break;
            check_fail(world, CHECK_NO_OBSERVER, "r%u: a crash made it an observer", host->index);
            return;
        }
    }
    store_repaired(host);
    world_trace(world, host->index, "start", host->boot);
    world_say(world, host->index, "starts");
    transcript_say(world, host->index, "starts");
    start(world, host);
}

void host_crash(struct world *world, struct host *host, uint64_t downtime_ms)
{
    struct event event = {.kind = EVENT_RESTART, .host = (uint16_t)host->index};

    world_trace(world, host->index, "crash", host->boot);
    world_say(world, host->index, "crashes");
    transcript_say(world, host->index, "crashes");
    world->stats->faults[FAULT_CRASH]++;
    store_crash(world, host);
    host->is_up = false;
    host->doom = 0;
    event.boot = ++host->boot;
    world_schedule(world, downtime_ms, event);
}

void host_switch_off(struct world *world, struct host *host)
{
    host_crash(world, host, OFF_MS);
    host->is_off = true;
}

void host_switch_on(struct world *world, struct host *host)
{
    struct event event = {.kind = EVENT_RESTART, .host = (uint16_t)host->index};

    if (!host->is_off)
        return;
    host->is_off = false;
    event.boot = ++host->boot;
    world_schedule(world, 10, event);
}

static void set_tick(struct world *world, struct host *host)
{
    uint64_t deadline_ms = core_deadline_ms(host->core);
    struct event event = {.kind = EVENT_TICK, .host = (uint16_t)host->index, .boot = host->boot};

    if (deadline_ms == UINT64_MAX)
        return;
    uint64_t now_ms = host_now_ms(world, host);
    uint64_t delay_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 1;
    /* A later tick that is already in the queue finds that it is not due any more. */
    if (world->now_ms + delay_ms >= host->tick_ms && host->tick_ms > world->now_ms)
        return;
    host->tick_ms = world->now_ms + delay_ms;
    world_schedule(world, delay_ms, event);
}

void host_input(struct world *world, struct host *host, struct input *input)
{
    struct actions *actions = world->actions;
    uint32_t boot = host->boot;

    input->now_ms = host_now_ms(world, host);
    input->wall_ms = clocks_read(world, host, input);
    core_step(host->core, input, actions);
    for (uint32_t i = 0; i < actions->n; i++) {
        host_act(world, host, &actions->list[i]);
        if (host->doom > 0 && --host->doom == 0)
            host_crash(world, host, rng_between(&world->rng, 10, 1500));
        if (host->boot != boot || world->checkers.has_failed)
            return;
    }
    set_tick(world, host);
}
