/* What a node does beside its core: mempool, bundles, execution, helping the late. */
#include "common/pure/base/must.h"
#include "tests/sim/world/member.h"
#include "tests/sim/world/world.h"

constexpr unsigned FETCH_MS = 50;

static struct pool_block *block_at(struct world *world, uint32_t index)
{
    return &world->pool.blocks[index];
}

static uint64_t height_of(struct world *world, uint32_t index)
{
    return block_at(world, index)->proposal.header.height;
}

static struct event event_of(const struct host *host, enum world_event_kind kind, uint32_t arg)
{
    return (struct event){
        .kind = (uint16_t)kind, .host = (uint16_t)host->index, .boot = host->boot, .arg = arg};
}

/* Requests that uncommitted ancestors of a block to be built on `parent` hold. */
static uint64_t requests_above_committed(struct world *world, const struct host *host,
                                         uint32_t parent)
{
    uint64_t height = height_of(world, host->committed);
    uint64_t requests = 0;

    for (; parent != NO_BLOCK && height_of(world, parent) > height;
         parent = block_at(world, parent)->parent)
        requests |= block_at(world, parent)->requests;
    return requests;
}

static uint64_t waiting_requests(struct world *world, const struct host *host)
{
    uint64_t waiting = host->known & ~(UINT64_C(1) << MALFORMED_REQUEST) &
                       ~host->committed_requests &
                       ~requests_above_committed(world, host, host->head);

    return waiting & ~unfit_changes(world, epoch_of(host), waiting);
}

static uint64_t oldest_of(const struct host *host, uint64_t requests)
{
    uint64_t oldest_ms = UINT64_MAX;

    for (; requests != 0; requests &= requests - 1) {
        uint64_t arrived_ms = host->arrived_ms[__builtin_ctzll(requests)];
        if (arrived_ms < oldest_ms)
            oldest_ms = arrived_ms;
    }
    return oldest_ms;
}

/* At half of stall_timeout the body goes to everybody, whoever was given it, and again
 * after each further half: what is sent may be lost. */
static void resend_old(struct world *world, struct host *host, uint64_t waiting)
{
    uint64_t now_ms = host_now_ms(world, host);
    uint64_t next_ms = UINT64_MAX;
    uint64_t requests = 0;

    for (uint64_t left = waiting; left != 0; left &= left - 1) {
        uint64_t *resend_ms = &host->resend_ms[__builtin_ctzll(left)];
        if (*resend_ms <= now_ms) {
            *resend_ms = now_ms + world->config.stall_timeout_ms / 2;
            requests |= left & -left;
        }
        if (*resend_ms < next_ms)
            next_ms = *resend_ms;
    }
    host->looked.resend_ms = next_ms;
    if (requests == 0)
        return;
    struct message message = {.kind = MESSAGE_BUNDLES, .requests = requests};
    net_send(world, host->index, TO_ALL, &message);
}

/* Asked after every event; most leave the mempool and the chain above it as they were. */
static bool must_look(const struct world *world, const struct host *host)
{
    return host->looked.known != host->known ||
           host->looked.committed_requests != host->committed_requests ||
           host->looked.head != host->head || host->looked.committed != host->committed ||
           host->looked.resend_ms <= host_now_ms(world, host);
}

static void note_looked(struct host *host)
{
    host->looked.known = host->known;
    host->looked.committed_requests = host->committed_requests;
    host->looked.head = host->head;
    host->looked.committed = host->committed;
}

void node_look_pending(struct world *world, struct host *host)
{
    if (!must_look(world, host))
        return;
    note_looked(host);
    struct input input = {.kind = INPUT_PENDING, .from = VALIDATOR_NONE};
    uint64_t waiting = waiting_requests(world, host);
    bool any_config = (waiting & world->roster->change_requests) != 0;
    bool any = (waiting & ~world->roster->change_requests) != 0;
    uint64_t oldest_ms = waiting != 0 ? oldest_of(host, waiting) : 0;

    resend_old(world, host, waiting);
    if (any == host->pending.any && any_config == host->pending.any_config &&
        oldest_ms == host->pending.oldest_ms)
        return;
    host->pending.any = input.pending.any = any;
    host->pending.any_config = input.pending.any_config = any_config;
    host->pending.oldest_ms = input.pending.oldest_ms = oldest_ms;
    input.pending.n_full = (uint32_t)__builtin_popcountll(waiting) / SIM_PAYLOAD_MAX + 1;
    host_input(world, host, &input);
}

/* A change that would be accepted now, 0 = there is none. */
static uint64_t choose_change(struct world *world, const struct host *host, uint64_t left)
{
    left &= world->roster->change_requests & ~unfit_changes(world, epoch_of(host), left);
    return left & -left;
}

static bool is_full(uint64_t requests)
{
    return __builtin_popcountll(requests) >= SIM_PAYLOAD_MAX;
}

static uint64_t first_to_arrive(const struct host *host, uint64_t requests)
{
    uint32_t first = (uint32_t)__builtin_ctzll(requests);

    for (; requests != 0; requests &= requests - 1) {
        uint32_t other = (uint32_t)__builtin_ctzll(requests);
        if (host->arrived_ms[other] < host->arrived_ms[first])
            first = other;
    }
    return UINT64_C(1) << first;
}

static uint64_t choose_requests(const struct world *world, const struct host *host, uint64_t left)
{
    uint32_t n_max = liar_tells(host->lies, LIE_CRUMBS) ? 1 : SIM_PAYLOAD_MAX;
    uint64_t choice = 0;

    left &= ~world->roster->change_requests & ~(UINT64_C(1) << MALFORMED_REQUEST);
    for (uint32_t n = 0; n < n_max && left != 0; n++) {
        uint64_t first = first_to_arrive(host, left);
        choice |= first;
        left &= ~first;
    }
    return choice;
}

static void built(struct world *world, struct host *host, uint32_t arg)
{
    struct input input = {.kind = INPUT_BUILT, .from = VALIDATOR_NONE};
    uint32_t parent = arg & ~(EVENT_ARG_EMPTY | EVENT_ARG_CONFIG);
    uint64_t left =
        host->known & ~host->committed_requests & ~requests_above_committed(world, host, parent);
    uint64_t choice = 0;

    if ((arg & EVENT_ARG_CONFIG) != 0)
        choice = choose_change(world, host, left);
    if (choice != 0) {
        input.built.next = &world->roster->built;
        bool is_made =
            change_apply(world, change_in(world, choice), epoch_of(host), &world->roster->built);
        MUST(is_made);
    } else if ((arg & EVENT_ARG_EMPTY) == 0) {
        choice = choose_requests(world, host, left);
    }
    input.built.parent = block_at(world, parent)->proposal.id;
    input.built.payload_root = payload_root_of(choice);
    input.built.is_empty = choice == 0;
    input.built.is_full = is_full(choice);
    host_input(world, host, &input);
}

static uint64_t unexecuted_bodies(struct world *world, const struct host *host)
{
    uint64_t requests = 0;

    for (uint32_t at = host->committed; at != host->executed; at = block_at(world, at)->parent)
        requests |= block_at(world, at)->requests;
    return requests;
}

static uint64_t missing_bodies(struct world *world, const struct host *host)
{
    uint64_t requests = unexecuted_bodies(world, host);

    for (uint32_t i = 0; i < host->n_waiting; i++)
        requests |= block_at(world, host->waiting[i])->requests;
    return requests & ~host->known;
}

static void fetch_soon(struct world *world, struct host *host)
{
    if (host->is_fetching || missing_bodies(world, host) == 0)
        return;
    host->is_fetching = true;
    world_schedule(world, 5, event_of(host, EVENT_FETCH, 0));
}

static void fetch(struct world *world, struct host *host)
{
    struct message message = {.kind = MESSAGE_BUNDLE_REQUEST};
    uint32_t n_nodes = world->n_validators + world->n_joiners;
    uint32_t step = 1 + rng_below(&world->rng, n_nodes - 1);

    message.requests = missing_bodies(world, host);
    host->is_fetching = message.requests != 0;
    if (!host->is_fetching)
        return;
    net_send(world, host->index, (host->key + step) % n_nodes, &message);
    world_schedule(world, FETCH_MS, event_of(host, EVENT_FETCH, 0));
}

void node_execute(struct world *world, struct host *host)
{
    uint32_t slowest = world_has(world, FAULT_SLOW_EXECUTION) && !world->is_healed ? 120 : 4;

    if (host->is_executing || host->is_stuck || host->executed == host->committed)
        return;
    uint64_t height = height_of(world, host->executed) + 1;
    uint32_t next = ancestor_at(&world->pool, host->committed, height);
    MUST(next != NO_BLOCK);
    if ((block_at(world, next)->requests & ~host->known) != 0) {
        fetch_soon(world, host);
        return;
    }
    host->is_executing = true;
    executor_begin(world, host, next);
    world_schedule(world, rng_between(&world->rng, 0, slowest),
                   event_of(host, EVENT_EXECUTED, next));
}

static void executed(struct world *world, struct host *host, uint32_t block)
{
    struct input input = {.kind = INPUT_EXECUTED, .from = VALIDATOR_NONE};
    uint32_t boot = host->boot;

    executor_finish(world, host);
    host->is_executing = false;
    host->executed = block;
    store_note_tip(world, host, block);
    input.executed.height = height_of(world, block);
    input.executed.root = *executor_root(world, host, input.executed.height);
    input.executed.rewinds = executor_rewinds(world, host);
    host_input(world, host, &input);
    if (host->boot == boot)
        node_execute(world, host);
}

/* Blocks whose bundles have all come go to be checked. */
static void look_at_waiting(struct world *world, struct host *host)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < host->n_waiting; i++) {
        uint32_t block = host->waiting[i];
        if ((block_at(world, block)->requests & ~host->known) != 0)
            host->waiting[n++] = block;
        else
            world_schedule(world, rng_below(&world->rng, 3), event_of(host, EVENT_PAYLOAD, block));
    }
    host->n_waiting = n;
    fetch_soon(world, host);
}

void node_need_payload(struct world *world, struct host *host, uint32_t block)
{
    MUST(block != NO_BLOCK);
    for (uint32_t i = 0; i < host->n_waiting; i++)
        if (host->waiting[i] == block)
            return;
    if (!check_fits(world, host, "blocks waiting for their bundles", WAITING_MAX,
                    host->n_waiting + 1))
        return;
    host->waiting[host->n_waiting++] = block;
    look_at_waiting(world, host);
}

/* VOTE 4: by what the block holds alone, never by what this node remembers. A request that an
 * ancestor holds takes no effect a second time, but voters do not look for it. */
static void payload_checked(struct world *world, struct host *host, uint32_t index)
{
    struct input input = {.kind = INPUT_PAYLOAD, .from = VALIDATOR_NONE};
    const struct pool_block *block = block_at(world, index);

    input.payload.block = block->proposal.id;
    bool is_misplaced = (block->requests & world->roster->change_requests) != 0 &&
                        hash_is_zero(&block->proposal.header.next_set);
    input.payload.is_valid = (block->requests >> MALFORMED_REQUEST & 1) == 0 && !is_misplaced;
    input.payload.is_full = is_full(block->requests);
    host_input(world, host, &input);
}

void node_note_arrival(const struct world *world, struct host *host, uint32_t request)
{
    host->arrived_ms[request] = host_now_ms(world, host);
    host->resend_ms[request] = host->arrived_ms[request] + core_offer_after_ms(host->core);
}

void node_learn_requests(struct world *world, struct host *host, uint64_t requests)
{
    uint64_t fresh = requests & ~host->known;

    if (fresh == 0)
        return;
    host->known |= fresh;
    for (uint64_t left = fresh; left != 0; left &= left - 1)
        node_note_arrival(world, host, (uint32_t)__builtin_ctzll(left));
    look_at_waiting(world, host);
    node_execute(world, host);
}

void node_committed(struct world *world, struct host *host, uint32_t block)
{
    host->committed = block;
    host->committed_requests |= block_at(world, block)->requests;
    block_set_add(&host->held, block);
    node_execute(world, host);
}

void node_on_event(struct world *world, struct host *host, const struct event *event)
{
    struct input tick = {.kind = INPUT_TICK, .from = VALIDATOR_NONE};

    switch ((enum world_event_kind)event->kind) {
    case EVENT_TICK:
        if (event->at_ms != host->tick_ms)
            return;
        host->tick_ms = UINT64_MAX;
        host_input(world, host, &tick);
        break;
    case EVENT_BUILT:
        built(world, host, event->arg);
        break;
    case EVENT_PAYLOAD:
        payload_checked(world, host, event->arg);
        break;
    case EVENT_EXECUTED:
        executed(world, host, event->arg);
        break;
    case EVENT_FETCH:
        fetch(world, host);
        break;
    case EVENT_EPOCH:
        host_give_proof(world, host);
        break;
    case EVENT_CONFIG:
        member_execute_config(world, host, event->arg);
        break;
    case EVENT_DELIVER:
    case EVENT_FILE:
    case EVENT_STORE:
    case EVENT_RESTART:
    case EVENT_RECOVER:
    case EVENT_RETURN:
    case EVENT_SUBMIT:
        MUST(false);
    }
}
