#include "tests/sim/plans/schedule.h"

#include "tests/sim/plans/idle.h"

#include <inttypes.h>

/* Virtual time that the last commit may take after healing: the longest back-off, a
 * few times over, for a faulty leader may come first. */
constexpr unsigned PROGRESS_MS = 60000;
/* After healing, until clocks and terms agree again. */
constexpr unsigned SETTLE_MS = 3000;
constexpr unsigned FLUSHES_MAX = 3;
/* Between two looks at a run that is to end. */
constexpr unsigned STEP_MS = 50;
/* Trouble that lasted so long counts as minutes of it. */
constexpr unsigned LASTING_MS = 30000;

/* Nobody promises anything for what a faulty node was given. */
static struct host *pick_correct(struct world *world, uint32_t first)
{
    for (uint32_t i = 0; i < world->n_validators; i++) {
        struct host *host = &world->hosts[(first + i) % world->n_validators];
        if (host->is_up && !host->is_gone && !world_is_faulty(world, host->key))
            return host;
    }
    return nullptr;
}

/* A client's node passes the bundle on to all, unless the run starves it. */
void schedule_submit(struct world *world, uint32_t request, uint32_t index)
{
    struct message message = {.kind = MESSAGE_BUNDLES, .requests = UINT64_C(1) << request};
    struct host *host = pick_correct(world, index);

    if (host == nullptr) {
        struct event again = {.kind = EVENT_SUBMIT, .arg = request, .host = (uint16_t)index};
        world_schedule(world, 100, again);
        return;
    }
    /* A change may be overtaken by another; check_is_done knows which are due. */
    if ((message.requests & ~world->submitted) != 0)
        world->submitted_ms[request] = world->now_ms;
    world->submitted |= message.requests & ~world->roster->change_requests;
    node_learn_requests(world, host, message.requests);
    if (!host->is_starved)
        net_send(world, host->index, TO_ALL, &message);
    node_look_pending(world, host);
}

static void submit_later(struct world *world, uint32_t request, uint64_t delay_ms)
{
    struct event event = {.kind = EVENT_SUBMIT, .arg = request};

    event.host = (uint16_t)rng_below(&world->rng, world->n_validators);
    world_schedule(world, delay_ms, event);
}

/* The same, and it is known to be due from now on. */
static void promise(struct world *world, uint32_t request, uint64_t delay_ms)
{
    submit_later(world, request, delay_ms);
    world->submitted |= UINT64_C(1) << request;
    world->submitted_ms[request] = world->now_ms + delay_ms;
}

/* Clients come back: many at once, more than a faulty leader may serve one by one, or one after the
 * other, so that each needs a block and its commit votes. */
static void submit_many(struct world *world)
{
    bool is_burst = rng_chance(&world->rng, 500);
    uint32_t n = is_burst ? CHANGE_FIRST : 10;
    uint64_t at_ms = 500;

    for (uint32_t request = 0; request < CHANGE_FIRST && n > 0; request++) {
        if ((world->submitted >> request & 1) != 0)
            continue;
        promise(world, request, at_ms);
        at_ms += is_burst ? 50 : 900;
        n--;
    }
}

static bool has_ended(struct world *world)
{
    return world->checkers.has_failed || check_is_done(world);
}

/* Clients try again with whatever no correct node has any more. */
static void resubmit(struct world *world)
{
    uint64_t known = 0;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        if (!world_is_faulty(world, host->key) && !host->is_gone)
            known |= host->is_up ? host->known : host->store.bodies;
    }
    for (uint64_t left = (world->submitted | world->roster->change_requests) & ~known; left != 0;
         left &= left - 1)
        submit_later(world, (uint32_t)__builtin_ctzll(left), 500);
}

static void heal(struct world *world)
{
    world->is_healed = true;
    world->healed_ms = world->served_from_ms = world->all_sign_from_ms = world->now_ms;
    net_heal(world);
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[i];
        host->doom = 0;
        host->paused_until_ms = 0;
        host->store.is_file_full = host->store.is_store_full = false;
        host->store.fails_sync = false;
        host->is_starved = false;
        /* Unless their lies are endless, liars tell nothing new, but every other one goes on
         * keeping things to itself. */
        host->audience = UINT64_MAX;
        if (!world_has(world, FAULT_ENDLESS_LIES) && rng_chance(&world->rng, 500))
            host->lies = 0;
        host->store.sync_ms = 0;
        host_switch_on(world, host);
        /* The second copy of a twin is switched off in half of the runs. */
        if (i >= world->n_validators && host->key < world->n_validators && host->is_up &&
            rng_chance(&world->rng, 500))
            host_crash(world, host, 10 * PROGRESS_MS);
    }
    resubmit(world);
    /* Every other run ends without anything new that would push an old tail along. */
    if (world->seed % 2 == 0) {
        promise(world, REQUESTS_MAX - 1, 700);
        if (world->healed_ms >= LASTING_MS || world_has(world, FAULT_ENDLESS_LIES))
            submit_many(world);
    }
}

/* An honest leader makes one later in a term if no commit certificate came: a good network brings
 * all commit votes, and nobody may displace them. */
static void check_finality(struct world *world)
{
    uint64_t from_ms = world->all_sign_from_ms + SETTLE_MS;
    uint32_t n = 0;

    world->stats->checks[CHECK_FINALITY]++;
    for (uint32_t i = 1; i < world->pool.n_blocks; i++) {
        const struct wire_header *header = &world->pool.blocks[i].proposal.header;
        uint32_t node = node_at(world, header->rank.epoch, (uint32_t)header->author);
        n += node != VALIDATOR_NONE && !world_is_faulty(world, node) &&
             world->pool.blocks[i].made_ms > from_ms && header->rank.seq > 2 &&
             header_handoff(header) == 0 && world->pool.blocks[i].requests == 0;
    }
    if (n > world->stats->n_flushes_max)
        world->stats->n_flushes_max = n;
    if (n > FLUSHES_MAX)
        check_fail(world, CHECK_FINALITY, "%" PRIu32 " empty blocks after healing", n);
}

/* Liars whose lies are endless go on while the others are watched. */
void schedule_run_for(struct world *world, uint64_t ms)
{
    uint64_t end_ms = world->now_ms + ms;

    while (!world->checkers.has_failed && world->now_ms < end_ms) {
        bool is_lying = world_has(world, FAULT_ENDLESS_LIES);
        uint64_t next_ms = world->now_ms + (is_lying ? STEP_MS : SETTLE_MS / 2);
        world_run_until(world, next_ms < end_ms ? next_ms : end_ms);
        if (check_mute_terms(world) > 0)
            world->all_sign_from_ms = world->now_ms;
        if (is_lying && rng_chance(&world->rng, 400))
            liar_strike(world);
    }
}

/* Heals, and waits until everything is committed. What the validators send for it is counted. */
static void recover(struct world *world)
{
    struct meter meter = {{0}, {0}};
    uint32_t n_blocks = world->pool.n_blocks;

    /* Liars may send what they like, and make others answer. */
    world->net.meter = world->liar_keys == 0 ? &meter : nullptr;
    heal(world);
    while (!has_ended(world) && world->now_ms < world->healed_ms + PROGRESS_MS) {
        schedule_run_for(world, STEP_MS);
        check_served(world);
    }
    world->net.meter = nullptr;
    if (!world->checkers.has_failed && world->liar_keys == 0)
        check_recovery(world, &meter, world->pool.n_blocks - n_blocks);
}

bool schedule_finish(struct world *world)
{
    recover(world);

    world->stats->checks[CHECK_PROGRESS]++;
    if (!world->checkers.has_failed && !check_is_done(world))
        check_fail(world, CHECK_PROGRESS,
                   "%" PRIu64 " ms after healing: height %" PRIu64
                   ", %d of %d requests committed, or not everywhere",
                   world->now_ms - world->healed_ms, world->checkers.height,
                   __builtin_popcountll(world->checkers.requests & world->submitted),
                   __builtin_popcountll(world->submitted));
    uint64_t took_ms = world->now_ms - world->healed_ms;
    if (took_ms > world->stats->progress_max_ms)
        world->stats->progress_max_ms = took_ms;
    if (!world->checkers.has_failed && world->twin_keys == 0 && world->seed % 4 != 2)
        idle_watch(world);
    if (!world->checkers.has_failed)
        check_finality(world);
    /* What was committed while the others were watched reaches all. Who was deaf ends a term, and
     * validators that cannot lead may come first. */
    for (uint32_t i = 0; i < PROGRESS_MS / STEP_MS && !has_ended(world); i++)
        schedule_run_for(world, STEP_MS);
    if (!world->checkers.has_failed)
        check_end(world);
    return !world->checkers.has_failed;
}

bool schedule_run(struct world *world, const struct plan *plan)
{
    plan_begin(world, plan);
    for (uint32_t i = 0; i < plan->n_strikes && !world->checkers.has_failed; i++) {
        world_run_until(world, plan->strikes[i].at_ms);
        if (!world->checkers.has_failed)
            strike_do(world, &plan->strikes[i]);
    }
    if (!world->checkers.has_failed)
        world_run_until(world, plan->end_ms);
    bool has_passed = !world->checkers.has_failed && schedule_finish(world);
    world->stats->schedules++;
    world->stats->lasting += plan->end_ms >= LASTING_MS;
    return has_passed;
}
