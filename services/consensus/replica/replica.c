#include "common/pure/governance/rules.h"
#include "services/consensus/replica/replica_parts.h"

constexpr unsigned ALIGNMENT = 64;
/* Replaying an empty block takes about as long as replaying so many events. */
constexpr unsigned WORK_OF_BLOCK = 10;

static size_t aligned(size_t size)
{
    return (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

size_t replica_size(const struct authority_limits *limits)
{
    size_t size = execution_size(limits);

    return size == 0 ? 0 : aligned(sizeof(struct replica)) + aligned(debts_size()) + size;
}

/* The arena holds the struct, then the debts, then the execution. */
struct replica *replica_place(void *arena, const struct replica_config *config,
                              void **ret_execution_arena)
{
    struct replica *replica = arena;
    uint8_t *debts = (uint8_t *)arena + aligned(sizeof(*replica));

    replica->debts = debts_init(debts, &config->seed, config->ledger_per_actor);
    replica_set_state_interval(replica, config->state_interval);
    *ret_execution_arena = debts + aligned(debts_size());
    return replica;
}

enum apm_err replica_init(void *arena, const struct replica_config *config,
                          struct replica **ret_replica)
{
    void *rest;
    struct replica *replica = replica_place(arena, config, &rest);
    enum apm_err err = execution_init(rest, execution_size(&config->genesis->limits),
                                      config->genesis, &config->seed, &replica->execution);

    if (err != APM_OK)
        return err;
    former_cards_update(&replica->former, replica_authority(replica));
    *ret_replica = replica;
    return APM_OK;
}

void replica_set_state_interval(struct replica *replica, uint64_t state_interval)
{
    replica->state_interval = state_interval != 0 ? state_interval : STATE_INTERVAL_DEFAULT;
}

void replica_set_ledger_share(struct replica *replica, uint64_t ledger_per_actor)
{
    debts_set_share(replica->debts, ledger_per_actor);
}

void replica_observe(struct replica *replica, struct execution_observer observer)
{
    execution_observe(replica->execution, observer);
}

void replica_begin(struct replica *replica, const struct replica_block *block)
{
    /* A replay takes blocks of the future for new ones. If their debts stayed after a rewind, all
     * that was written since would count as written just now. */
    if (block->header->time_ms < replica->header.time_ms)
        debts_forgive(replica->debts);
    replica->running = (struct debts_block){
        .bundles = block->bundles, .n_bundles = block->n_bundles, .made_ms = block->made_ms};
    replica->running_header = *block->header;
    execution_begin(replica->execution, block->header, block->bundles, block->n_bundles);
}

/* A config block counts for nothing, so it is never a point. */
static uint64_t work_of(const struct replica *replica, const struct executed *executed)
{
    uint64_t n_bytes = 0;

    if (!hash_is_zero(&replica->header.next_set))
        return 0;
    for (uint32_t i = 0; i < replica->running.n_bundles; i++)
        n_bytes += replica->running.bundles[i].bytes.size;
    return WORK_OF_BLOCK + executed->codes.size + executed->n_derived + n_bytes / KIB;
}

/* Work counts KiB, and a cell is smaller. If each cell counted, a store that grows by large values
 * would never reach its next point. All validators have to save at the same blocks, so older rules
 * keep that count. */
static uint64_t weight_of_objects(const struct replica *replica,
                                  const struct authority_counts *counts)
{
    const uint64_t n_kib = counts->object_cells / (KIB / OBJECT_CELL_BYTES);

    if (replica_header(replica)->rules_version < RULES_ROOM)
        return counts->object_cells;
    return n_kib > counts->objects ? n_kib : counts->objects;
}

/* Doubles with the state, so that saving takes a bounded share of the time. */
static uint64_t work_between_points(const struct replica *replica)
{
    const struct authority_counts counts = authority_count(replica_authority(replica));
    uint64_t n_entries = (uint64_t)counts.leases + counts.capabilities + counts.actors +
                         counts.waiters + weight_of_objects(replica, &counts);
    uint64_t step = replica->state_interval;

    while (step <= n_entries / 2)
        step *= 2;
    return step;
}

/* Returns whether the block is a point. */
static bool add_work(struct replica *replica, const struct executed *executed)
{
    uint64_t step = work_between_points(replica), before = replica->work;

    replica->work += work_of(replica, executed);
    return replica->work / step != before / step;
}

const struct applied *replica_go_on(struct replica *replica, uint32_t n_events)
{
    const struct executed *executed = execution_go_on(replica->execution, n_events);

    if (executed == nullptr)
        return nullptr;
    replica->running.codes = executed->codes;
    replica->header = replica->running_header;
    replica->roots[executed->height % REPLICA_ROOTS] = executed->state_root;
    replica->applied.executed = executed;
    replica->applied.repeats = debts_charge(replica->debts, &replica->running);
    replica->applied.is_point = add_work(replica, executed);
    former_cards_update(&replica->former, replica_authority(replica));
    replica->counts.n_blocks++;
    replica->counts.n_applied += executed->n_applied;
    replica->counts.n_rejected += executed->n_rejected;
    return &replica->applied;
}

const struct applied *replica_apply(struct replica *replica, const struct replica_block *block)
{
    const struct applied *applied = nullptr;

    replica_begin(replica, block);
    while (applied == nullptr)
        applied = replica_go_on(replica, UINT32_MAX);
    return applied;
}

void replica_recover(struct replica *replica, uint64_t epoch, const struct members *next)
{
    if (epoch <= replica->recovered_epoch)
        return;
    execution_recover(replica->execution, next);
    replica->recovered_epoch = epoch;
    former_cards_update(&replica->former, replica_authority(replica));
}

uint64_t replica_height(const struct replica *replica)
{
    return execution_height(replica->execution);
}

struct hash replica_state_root(const struct replica *replica)
{
    return execution_state_root(replica->execution);
}

struct hash replica_authority_root(const struct replica *replica)
{
    return execution_authority_root(replica->execution);
}

const struct authority *replica_authority(const struct replica *replica)
{
    return execution_authority(replica->execution);
}

const struct ledger *replica_ledger(const struct replica *replica)
{
    return execution_ledger(replica->execution);
}

const struct authority *replica_authority_now(const struct replica *replica)
{
    return execution_authority_now(replica->execution);
}

const struct debts *replica_debts(const struct replica *replica)
{
    return replica->debts;
}

const struct former_cards *replica_former_cards(const struct replica *replica)
{
    return &replica->former;
}

uint64_t replica_recovered_epoch(const struct replica *replica)
{
    return replica->recovered_epoch;
}

struct replica_counts replica_count(const struct replica *replica)
{
    return replica->counts;
}

const struct wire_header *replica_header(const struct replica *replica)
{
    return &replica->header;
}

bool replica_root_at(const struct replica *replica, uint64_t height, struct hash *ret_root)
{
    if (height == 0 || height > replica->header.height ||
        replica->header.height - height >= REPLICA_ROOTS)
        return false;
    *ret_root = replica->roots[height % REPLICA_ROOTS];
    return true;
}

uint64_t replica_work(const struct replica *replica)
{
    return replica->work;
}
