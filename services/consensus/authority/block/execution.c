#include "services/consensus/authority/block/execution.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/block/layout.h"
#include "services/consensus/authority/block/setup.h"
#include "services/consensus/authority/capability/actor_change.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/governance/limit.h"
#include "services/consensus/authority/saved/state_codec.h"
#include "services/consensus/authority/state/validator_set.h"

static void lay_out(struct authority *authority, struct pages *pages, struct arena *arena)
{
    layout_fixed(authority, arena);
    pages->codes = arena_take(arena, BLOCK_EVENTS_MAX, 1);
    pages->revisions = arena_take(arena, BLOCK_EVENTS_MAX, sizeof(*pages->revisions));
    pages->outcomes = arena_take(arena, OUTCOMES_HEAD_MAX + OUTCOMES_BYTES_MAX, 1);
    layout_tables(authority, arena);
}

size_t execution_size(const struct authority_limits *limits)
{
    struct arena arena = {.used = sizeof(struct execution)};
    struct authority authority = {0};
    struct pages pages;

    if (!limit_complete(limits, &authority.limits))
        return 0;
    lay_out(&authority, &pages, &arena);
    return arena.used;
}

size_t execution_tables_size(const struct authority_limits *limits)
{
    struct arena arena = {.used = 0};
    struct authority authority = {0};

    if (limit_complete(limits, &authority.limits))
        layout_tables(&authority, &arena);
    return arena.used;
}

static bool start_ledger(struct execution *execution)
{
    struct span spaces[NAMESPACES_MAX];

    for (uint32_t i = 0; i < execution->authority.n_spaces; i++)
        spaces[i] = name_span(&execution->authority.spaces[i]);
    return ledger_start(&execution->ledger, spaces, execution->authority.n_spaces);
}

/* nullptr: the limits are out of range. */
static struct execution *place(void *arena_memory, size_t arena_size,
                               const struct authority_genesis *genesis,
                               const struct slot_seed *seed)
{
    struct arena arena = {.base = arena_memory, .host = genesis->arena_host};
    struct execution *execution = arena_take(&arena, 1, sizeof(*execution));

    if (!limit_complete(&genesis->limits, &execution->authority.limits))
        return nullptr;
    execution->authority.seed = *seed;
    lay_out(&execution->authority, &execution->pages, &arena);
    MUST(arena.used <= arena_size);
    return execution;
}

enum apm_err execution_init(void *arena_memory, size_t arena_size,
                            const struct authority_genesis *genesis, const struct slot_seed *seed,
                            struct execution **ret_execution)
{
    struct execution *execution = place(arena_memory, arena_size, genesis, seed);
    if (execution == nullptr)
        return APM_ERR_GENESIS;

    enum apm_err err = authority_init(&execution->authority, genesis);
    if (err != APM_OK)
        return err;
    if (!start_ledger(execution))
        return APM_ERR_GENESIS;

    actor_flush(&execution->authority);
    struct hash authority_at = authority_root(&execution->authority);
    struct hash ledger_at = ledger_root(&execution->ledger);
    execution->state_root = state_root_of(&authority_at, &ledger_at);
    *ret_execution = execution;
    return APM_OK;
}

static struct hash root_of_parts(const struct execution *execution)
{
    const struct hash ledger_at = ledger_root(&execution->ledger);

    return state_root_of(&execution->authority.root, &ledger_at);
}

void execution_save(const struct execution *execution, struct codec *codec)
{
    /* A saving codec changes nothing. */
    struct execution *same = (struct execution *)(uintptr_t)execution;

    MUST(!codec_loads(codec));
    if (codec_expect(codec, !execution->is_running, "a block is being executed"))
        state_codec(codec, &same->authority, &same->ledger);
}

struct execution *execution_load(void *arena, size_t arena_size,
                                 const struct authority_genesis *genesis,
                                 const struct slot_seed *seed, struct codec *codec)
{
    struct execution *execution = place(arena, arena_size, genesis, seed);

    MUST(codec_loads(codec));
    if (execution == nullptr || !authority_prepare(&execution->authority, genesis)) {
        (void)codec_expect(codec, false, "the limits or schemas of genesis are unusable");
        return nullptr;
    }
    state_codec(codec, &execution->authority, &execution->ledger);
    if (!codec_is_good(codec))
        return nullptr;
    capability_flag_ended(&execution->authority);
    capability_count_promises(&execution->authority);
    execution->height = execution->authority.validators->height;
    execution->state_root = root_of_parts(execution);
    return execution;
}
