#include "services/consensus/replica/replica.h"

#define ALIGNMENT 64u

/* The arena holds this struct, then the debts, then the execution. */
struct replica {
    struct execution *execution;
    struct debts *debts;
    struct replica_counts counts;
    uint64_t recovered_epoch;
    struct debts_block running; /* its codes come with the result */
    struct applied applied;
    struct former_cards former;
};

static size_t aligned(size_t size)
{
    return (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

size_t replica_size(const struct authority_limits *limits)
{
    size_t size = execution_size(limits);

    return size == 0 ? 0 : aligned(sizeof(struct replica)) + aligned(debts_size()) + size;
}

enum apm_err replica_init(void *arena, const struct replica_config *config,
                          struct replica **ret_replica)
{
    struct replica *replica = arena;
    uint8_t *debts = (uint8_t *)arena + aligned(sizeof(*replica));
    enum apm_err err =
        execution_init(debts + aligned(debts_size()), execution_size(&config->genesis->limits),
                       config->genesis, &config->seed, &replica->execution);

    if (err != APM_OK)
        return err;
    replica->debts = debts_init(debts, &config->seed, config->ledger_per_actor);
    former_cards_update(&replica->former, replica_authority(replica));
    *ret_replica = replica;
    return APM_OK;
}

void replica_set_ledger_share(struct replica *replica, uint64_t ledger_per_actor)
{
    debts_set_share(replica->debts, ledger_per_actor);
}

void replica_begin(struct replica *replica, const struct replica_block *block)
{
    replica->running = (struct debts_block){
        .bundles = block->bundles, .n_bundles = block->n_bundles, .made_ms = block->made_ms};
    execution_begin(replica->execution, block->header, block->bundles, block->n_bundles);
}

const struct applied *replica_go_on(struct replica *replica, uint32_t n_events)
{
    const struct executed *executed = execution_go_on(replica->execution, n_events);

    if (executed == NULL)
        return NULL;
    replica->running.codes = executed->codes;
    replica->applied = (struct applied){executed, debts_charge(replica->debts, &replica->running)};
    former_cards_update(&replica->former, replica_authority(replica));
    replica->counts.n_blocks++;
    replica->counts.n_applied += executed->n_applied;
    replica->counts.n_rejected += executed->n_rejected;
    return &replica->applied;
}

const struct applied *replica_apply(struct replica *replica, const struct replica_block *block)
{
    const struct applied *applied = NULL;

    replica_begin(replica, block);
    while (applied == NULL)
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
