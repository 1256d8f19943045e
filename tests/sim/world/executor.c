#include "tests/sim/world/executor.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/query/object_query.h"
#include "services/consensus/replica/replica_state.h"
#include "tests/sim/world/sparse.h"
#include "tests/sim/world/world.h"
#include "tests/support/fake_sig.h"
#include "tests/support/state_bytes.h"

#include <stdlib.h>

/* Small, but with room for every client to hold every resource. */
static const struct authority_limits limits = {.leases = 16,
                                               .capabilities = 8,
                                               .actors = 8,
                                               .expiry_heights_max = 15,
                                               .objects = 12,
                                               .object_cells = 24};

/* The last one is there only in runs with wrong clocks. Derived types need no digest. */
static const enum event_type types[] = {
    EVENT_LeaseIssued,    EVENT_LeaseRenewed,    EVENT_LeaseReleased, EVENT_LeaseExpired,
    EVENT_LeaseConflict,  EVENT_LeaseAwaited,    EVENT_LeaseClaimed,  EVENT_LeaseAbandoned,
    EVENT_ObjectsChanged, EVENT_ParameterChanged};

/* All hosts save their state at the same heights, about one in so many. */
constexpr unsigned SAVED_ONE_IN = 12;

struct executor {
    struct sparse arena;
    struct replica *replica;
    bool is_unused;                    /* it is at this run's genesis, and no block has begun */
    struct hash roots[EXECUTED_ROOTS]; /* by height */

    /* of the block that has begun */
    struct wire_header header;
    struct block_result result;
    const struct applied *applied; /* nullptr: there is more to do */
    struct bundle_view bundles[REQUESTS_MAX];
};

struct executors {
    bool is_shared; /* all hosts use the first one's replica */
    struct rng rng;
    struct authority_genesis genesis;
    struct authority_grant grants[N_CLIENTS];
    struct authority_schema schemas[N_ELEMENTS(types)];
    struct span cards[VALIDATORS_MAX];
    uint8_t card_bytes[VALIDATORS_MAX][CARD_BYTES_MAX];
    struct executor of_host[HOSTS_MAX];
    struct state_bytes saved;
    uint8_t saved_memory[256 * KIB];
};

struct executors *executors_new(void)
{
    struct executors *executors = calloc(1, sizeof(*executors));

    MUST(executors != nullptr);
    return executors;
}

void executors_destroy(struct executors *executors)
{
    for (uint32_t i = 0; i < HOSTS_MAX; i++)
        sparse_destroy(&executors->of_host[i].arena);
    free(executors);
}

static struct executor *executor_of(const struct world *world, const struct host *host)
{
    return &world->executors->of_host[world->executors->is_shared ? 0 : host->index];
}

/* ---- genesis ---- */

static struct span make_card(const struct member *member, uint32_t node,
                             uint8_t out[CARD_BYTES_MAX])
{
    const char id[] = {'v', (char)('0' + node / 10), (char)('0' + node % 10)};
    const struct wire_card card = {
        .id = span_of(id, sizeof(id)),
        .address = span_of(id, sizeof(id)),
        .key = member->key,
        .instance = member->instance,
        .feed = fake_key(100 + node),
        .consensus_curve = fake_key(200 + node),
        .consensus_port = 9090,
        .anti_entropy_curve = fake_key(300 + node),
        .anti_entropy_port = 9091,
        .schema_registry_curve = fake_key(400 + node),
        .schema_registry_port = 9095,
        .client_port = 9096,
    };

    return span_of(out, wire_encode(WIRE_card, &card, out, CARD_BYTES_MAX));
}

static void make_genesis(const struct world *world, struct executors *all)
{
    const struct members *members = &world->roster->epochs[1].members;

    for (uint32_t i = 0; i < N_CLIENTS; i++)
        all->grants[i] = (struct authority_grant){client_name(i), client_key(i),
                                                  clients_namespace(), RIGHTS_ALL};
    for (size_t i = 0; i < N_ELEMENTS(types); i++) {
        const char *name = event_info(types[i])->name;
        all->schemas[i] = (struct authority_schema){span_of(name, strlen(name)),
                                                    clients_schema(&world->clients, types[i])};
    }
    for (uint32_t i = 0; i < members->n; i++)
        all->cards[i] = make_card(&members->list[i], i, all->card_bytes[i]);
    all->genesis = (struct authority_genesis){.limits = limits,
                                              .time_ahead_max_ms = world->clients.grace_ms,
                                              .created_ms = WALL_START_MS,
                                              .grants = all->grants,
                                              .n_grants = N_CLIENTS,
                                              .schemas = all->schemas,
                                              .n_schemas = (uint32_t)N_ELEMENTS(types) -
                                                           !world->clocks.are_steady,
                                              .cards = all->cards,
                                              .n_cards = members->n,
                                              .t0 = &world->set.t0};
}

/* Each replica has another seed for its hash tables, which must change no result. */
static struct replica_config new_config(struct executors *all)
{
    struct replica_config config = {.genesis = &all->genesis, .ledger_per_actor = MIB};
    uint64_t seed = rng_next(&all->rng);

    memcpy(config.seed.bytes, &seed, sizeof(seed));
    return config;
}

static void open_replica(struct executors *all, struct executor *executor)
{
    const struct replica_config config = new_config(all);
    void *arena = sparse_zeroed(&executor->arena, replica_size(&limits));
    enum apm_err err = replica_init(arena, &config, &executor->replica);
    MUST(err == APM_OK);
    executor->roots[0] = replica_state_root(executor->replica);
    executor->is_unused = true;
}

struct hash executors_reset(struct world *world, bool is_shared)
{
    struct executors *all = world->executors;

    all->is_shared = is_shared;
    all->rng.state = world->seed ^ UINT64_C(0xe8ec);
    make_genesis(world, all);
    for (uint32_t i = 0; i < HOSTS_MAX; i++)
        all->of_host[i].is_unused = false;
    open_replica(all, &all->of_host[0]);
    return all->of_host[0].roots[0];
}

/* ---- blocks ---- */

/* EPOCH 7: before the first block of an epoch that T0 began, also in a replay. */
static void take_up_recovery(struct world *world, const struct host *host, uint32_t block)
{
    const struct pool_block *blocks = world->pool.blocks;
    uint64_t epoch = blocks[block].proposal.header.rank.epoch;
    const struct epoch_proof *proof = &world->roster->epochs[epoch].proof;
    struct replica *replica = executor_of(world, host)->replica;

    if (epoch == blocks[blocks[block].parent].proposal.header.rank.epoch ||
        proof->kind != EPOCH_PROOF_RECOVERY)
        return;
    replica_recover(replica, epoch, &proof->next);

    struct members installed = {.n = 0};
    struct card_view card;
    for (uint32_t cursor = 0; authority_next_card(replica_authority(replica), &cursor, &card);)
        installed.list[installed.n++] = card.member;
    check_recovered(world, host, &proof->next, &installed);
}

static struct replica_block prepare(struct world *world, const struct host *host, uint32_t block)
{
    struct executor *executor = executor_of(world, host);
    struct block_result *result = &executor->result;
    const struct pool_block *pooled = &world->pool.blocks[block];
    const struct wire_header *header = &pooled->proposal.header;

    take_up_recovery(world, host, block);
    executor->is_unused = false;
    result->block = block;
    result->n_requests = 0;
    for (uint64_t left = pooled->requests; left != 0; left &= left - 1) {
        const struct request *request =
            clients_request(world, (uint32_t)__builtin_ctzll(left), header);
        if (request->n_calls == 0)
            continue;
        executor->bundles[result->n_requests] = request->bundle;
        result->requests[result->n_requests++] = request;
    }
    executor->header = *header;
    /* One version for the whole run, whatever a recovery names: the checkers follow one. */
    executor->header.rules_version = world->set.rules;
    return (struct replica_block){&executor->header, executor->bundles, result->n_requests,
                                  (int64_t)header->time_ms - (int64_t)WALL_START_MS};
}

/* What a client would be told about each resource. */
static void read_leases(const struct replica *replica, struct shown_lease ret_shown[N_RESOURCES])
{
    for (uint32_t i = 0; i < N_RESOURCES; i++) {
        struct lease_view view;
        ret_shown[i] = (struct shown_lease){.is_held = false};
        if (authority_find_lease(replica_authority(replica), clients_namespace(), resource_name(i),
                                 &view))
            ret_shown[i] = (struct shown_lease){true, view.id, view.token, view.expires_at_ms};
    }
}

static void read_objects(const struct replica *replica, struct shown_object ret_shown[N_OBJECTS])
{
    const struct authority *authority = replica_authority(replica);
    static uint8_t value[OBJECT_VALUE_MAX];
    struct object_fact fact;

    memset(ret_shown, 0, N_OBJECTS * sizeof(*ret_shown));
    for (uint32_t i = 0; i < N_OBJECTS && authority_count(authority).objects > 0; i++)
        if (authority_find_object(authority, clients_namespace(), object_name_of(i), value, &fact))
            ret_shown[i] = (struct shown_object){fact.revision, fact.created, fact.n_changes,
                                                 fake_digest(0, fact.value), fact.lease_id};
}

/* Returns the digest of the bytes; 0: no state is saved at this height. */
static uint64_t save(struct world *world, const struct replica *replica)
{
    struct executors *all = world->executors;

    if (all->is_shared || fake_mix(world->seed, replica_height(replica)) % SAVED_ONE_IN != 0)
        return 0;
    all->saved =
        (struct state_bytes){.data = all->saved_memory, .capacity = sizeof(all->saved_memory)};
    MUST(replica_save(replica, state_bytes_sink(&all->saved)));
    return fake_digest(0, state_bytes_span(&all->saved)) | 1;
}

/* The host goes on with what it has just saved. Hosts that do not are its twins. */
static void restore(struct world *world, struct executor *executor)
{
    const struct replica_config config = new_config(world->executors);
    struct span left = state_bytes_span(&world->executors->saved);
    const struct codec_source source = {state_bytes_next, &left};
    void *arena = sparse_zeroed(&executor->arena, replica_size(&limits));

    MUST(replica_restore(arena, &config, &source, &executor->replica) == nullptr);
    world->stats->leases[LEASE_STATES_RESTORED]++;
}

static void report(struct world *world, const struct host *host, const struct applied *applied)
{
    struct executor *executor = executor_of(world, host);
    struct block_result *result = &executor->result;
    struct replica_counts counts = replica_count(executor->replica);

    result->height = applied->executed->height;
    result->outcomes = applied->executed->outcomes;
    result->root = applied->executed->state_root;
    result->n_repeats = applied->repeats.bundles;
    result->n_blocks = counts.n_blocks;
    result->n_events = counts.n_applied + counts.n_rejected;
    read_leases(executor->replica, result->shown);
    read_objects(executor->replica, result->objects);
    result->revisions = applied->executed->revisions;
    executor->roots[result->height % EXECUTED_ROOTS] = result->root;
    result->saved_digest = save(world, executor->replica);
    check_executed(world, host, result);
    if (result->saved_digest != 0 && rng_chance(&world->executors->rng, 250))
        restore(world, executor);
}

void executor_start(struct world *world, const struct host *host)
{
    struct executor *executor = executor_of(world, host);
    UNCLEARED uint32_t newest_first[BLOCKS_MAX];
    uint32_t n = 0;

    if (world->executors->is_shared)
        return;
    if (!executor->is_unused)
        open_replica(world->executors, executor);
    for (uint32_t at = host->store.tip; at != 0; at = world->pool.blocks[at].parent)
        newest_first[n++] = at;
    world->stats->leases[LEASE_BLOCKS_REPLAYED] += n;
    while (n > 0) {
        struct replica_block block = prepare(world, host, newest_first[--n]);
        report(world, host, replica_apply(executor->replica, &block));
    }
}

static void execute_once(struct world *world, const struct host *host, uint32_t block)
{
    if (world->pool.blocks[block].is_executed || !check_extends_executed(world, host, block))
        return;
    struct replica_block next = prepare(world, host, block);
    report(world, host, replica_apply(executor_of(world, host)->replica, &next));
}

void executor_begin(struct world *world, const struct host *host, uint32_t block)
{
    struct executor *executor = executor_of(world, host);

    if (world->executors->is_shared) {
        execute_once(world, host, block);
        return;
    }
    struct replica_block next = prepare(world, host, block);

    if (!rng_chance(&world->executors->rng, 300)) {
        executor->applied = replica_apply(executor->replica, &next);
        return;
    }
    replica_begin(executor->replica, &next);
    executor->applied = replica_go_on(executor->replica, 1);
    world->stats->leases[LEASE_BLOCKS_IN_PARTS] += executor->applied == nullptr;
}

void executor_finish(struct world *world, const struct host *host)
{
    struct executor *executor = executor_of(world, host);
    struct rng *rng = &world->executors->rng;

    if (world->executors->is_shared)
        return;
    /* A read between two parts has to see the whole block. */
    bool is_read = executor->applied == nullptr && rng_chance(rng, 300);
    struct shown_lease shown[N_RESOURCES];
    if (is_read)
        read_leases(executor->replica, shown);
    while (executor->applied == nullptr)
        executor->applied = replica_go_on(executor->replica, 1 + rng_below(rng, 3));
    report(world, host, executor->applied);
    if (is_read)
        check_read(world, host, shown, executor->result.shown);
}

bool executor_rewinds(const struct world *world, const struct host *host)
{
    return authority_rewinds(replica_authority(executor_of(world, host)->replica));
}

const struct hash *executor_root(const struct world *world, const struct host *host,
                                 uint64_t height)
{
    return &executor_of(world, host)->roots[height % EXECUTED_ROOTS];
}
