#include "services/consensus/replica/replica_host.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/consensus/replica/replica_arena.h"
#include "services/consensus/replica/replica_parts.h"

static void list_cards(const struct genesis *genesis, struct span cards[VALIDATORS_MAX],
                       uint8_t (*ret_bytes)[CARD_BYTES_MAX])
{
    for (uint32_t i = 0; i < genesis->n_validators; i++)
        cards[i] = span_of(ret_bytes[i], card_to_record(&genesis->cards[i], ret_bytes[i]));
}

/* Those that genesis names, and those that later rules bring. Returns how many. */
static uint32_t list_schemas(const struct genesis *genesis, struct authority_schema *ret_schemas)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < genesis->n_schemas; i++) {
        struct span name = log_text(genesis->schemas[i].type);
        if (event_rules(event_type_of(name)) == 1)
            ret_schemas[n++] = (struct authority_schema){name, genesis->schemas[i].digest};
    }
    for (enum event_type type = 0; type < EVENT_NONE; type++) {
        if (event_rules(type) > 1)
            ret_schemas[n++] =
                (struct authority_schema){log_text(event_info(type)->name), genesis->digests[type]};
    }
    return n;
}

/* How a replica begins: at genesis, or with a saved state. */
struct beginning {
    uint64_t ledger_per_actor, state_interval;
    const struct codec_source *source; /* nullptr: at genesis */
};

static enum apm_err fill(struct replica_host *host, const struct replica_config *config,
                         const struct codec_source *source, struct error_detail *ret_detail)
{
    void *arena = host->arena;

    if (source != nullptr) {
        const char *fault = replica_restore(arena, config, source, &host->replica);
        return fault == nullptr ? APM_OK : explain(ret_detail, APM_ERR_CORRUPT, "%s", fault);
    }
    enum apm_err err = replica_init(arena, config, &host->replica);
    if (err != APM_OK)
        return explain(ret_detail, err, "genesis: its grants or schemas do not fit its limits");
    return APM_OK;
}

static enum apm_err begin(struct replica_host *host, const struct genesis *genesis,
                          const struct beginning *beginning, struct error_detail *ret_detail)
{
    uint8_t (*card_bytes)[CARD_BYTES_MAX] = mem_new(VALIDATORS_MAX, sizeof(*card_bytes));
    struct span cards[VALIDATORS_MAX];
    struct authority_grant *grants = mem_new(genesis->n_actors + 1, sizeof(*grants));
    struct authority_schema *schemas = mem_new(genesis->n_schemas + EVENT_NONE, sizeof(*schemas));
    struct authority_genesis start = {
        .limits = {.leases = (uint32_t)genesis->parameters.leases_max,
                   .capabilities = (uint32_t)genesis->parameters.capabilities_max,
                   .actors = (uint32_t)genesis->parameters.actors_max,
                   .objects = (uint32_t)genesis->parameters.objects_max,
                   .object_cells = (uint32_t)genesis->parameters.object_cells_max,
                   .expiry_heights_max = (uint32_t)genesis->parameters.bundle_expiry_heights_max},
        .time_ahead_max_ms = genesis->parameters.time_ahead_max_ms,
        .created_ms = genesis->created_ms,
        .grants = grants,
        .n_grants = genesis->n_actors,
        .schemas = schemas,
        .n_schemas = list_schemas(genesis, schemas),
        .cards = cards,
        .n_cards = genesis->n_validators,
        .t0 = &genesis->set.t0,
#define AS_IN_GENESIS(name, lowest, highest) .name = genesis->parameters.name,
        .parameters = {CHANGEABLE_PARAMETERS(AS_IN_GENESIS).rules_version = genesis->rules_version},
#undef AS_IN_GENESIS
    };

    list_cards(genesis, cards, card_bytes);
    for (uint32_t i = 0; i < genesis->n_actors; i++) {
        const struct genesis_actor *actor = &genesis->actors[i];
        grants[i] = (struct authority_grant){log_text(actor->capability), actor->key,
                                             log_text(actor->space), actor->allowed};
    }
    struct replica_config config = {.genesis = &start,
                                    .ledger_per_actor = beginning->ledger_per_actor,
                                    .state_interval = beginning->state_interval};
    randombytes_buf(&config.seed, sizeof(config.seed));
    host->chain = genesis->chain;
    enum apm_err err = replica_arena_map(&start, &host->arena, ret_detail);
    if (err == APM_OK) {
        host->arena_size = replica_size(&start.limits);
        err = fill(host, &config, beginning->source, ret_detail);
    }
    free(card_bytes);
    free(grants);
    free(schemas);
    return err;
}

enum apm_err replica_host_open(struct replica_host *host, const struct genesis *genesis,
                               uint64_t ledger_per_actor, struct error_detail *ret_detail)
{
    const struct beginning beginning = {.ledger_per_actor = ledger_per_actor};

    return begin(host, genesis, &beginning, ret_detail);
}

enum apm_err replica_host_restore(struct replica_host *host, const struct genesis *genesis,
                                  const struct codec_source *source,
                                  struct error_detail *ret_detail)
{
    const struct beginning beginning = {debts_share(host->replica->debts),
                                        host->replica->state_interval, source};
    struct replica_host next = {.replica = nullptr};
    enum apm_err err = begin(&next, genesis, &beginning, ret_detail);

    if (err == APM_OK && !hash_eq(&replica_header(next.replica)->chain, &genesis->chain))
        err = explain(ret_detail, APM_ERR_CORRUPT, "it belongs to another chain");
    replica_host_close(err == APM_OK ? host : &next);
    if (err == APM_OK)
        *host = next;
    return err;
}

bool replica_host_restore_debts(struct replica_host *host, struct span items)
{
    const struct replica_block last =
        replica_host_block(replica_header(host->replica), nullptr, 0, clock_wall_ms());

    return replica_restore_debts(host->replica, items, last.made_ms);
}

void replica_host_close(struct replica_host *host)
{
    if (host->arena != nullptr)
        (void)munmap(host->arena, host->arena_size);
    *host = (struct replica_host){.replica = nullptr};
}

struct replica_block replica_host_block(const struct wire_header *header,
                                        const struct bundle_view *bundles, uint32_t n_bundles,
                                        uint64_t now_ms)
{
    int64_t age_ms = (int64_t)now_ms - (int64_t)header->time_ms;

    return (struct replica_block){header, bundles, n_bundles,
                                  (int64_t)clock_mono_ms() - (age_ms > 0 ? age_ms : 0)};
}

const struct applied *replica_host_replay(struct replica_host *host,
                                          const struct wire_header *header,
                                          const struct blobs *bundles,
                                          const struct hash *state_root)
{
    struct bundle_view *views = mem_new(bundles->n + 1, sizeof(*views));
    size_t cursor = 0;
    struct span bytes;
    const struct applied *applied = nullptr;
    bool is_good = true;

    for (uint32_t i = 0; is_good && blobs_next(bundles, &cursor, &bytes); i++)
        is_good = bundle_parse(bytes, &host->chain, &views[i]) == BUNDLE_OK;
    if (is_good) {
        const struct replica_block block =
            replica_host_block(header, views, bundles->n, clock_wall_ms());
        applied = replica_apply(host->replica, &block);
    }
    free(views);
    return applied != nullptr && hash_eq(&applied->executed->state_root, state_root) ? applied
                                                                                     : nullptr;
}
