/* A saved state. One that loads saves to the same bytes, and every query of it comes to an end. */
#include <sys/mman.h>

#include "services/consensus/authority/query/object_query.h"
#include "services/consensus/replica/replica_state.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/state_bytes.h"
#include "tests/support/state_sample.h"

static void list_objects(const struct authority *authority, struct span space)
{
    const struct object_search search = {.space = space, .n_records = UINT32_MAX};
    UNCLEARED struct object_walk walk;
    struct object_fact fact;

    object_walk_begin(&walk, authority, &search);
    while (object_walk_next(&walk, &fact))
        MUST(fact.name.size > 0 && walk.count-- > 0);
}

static void ask_everything(const struct authority *authority, struct span space)
{
    struct lease_view lease, same;
    struct capability_view capability;
    struct actor_view actor;

    list_objects(authority, space);
    for (uint32_t cursor = 0; authority_next_lease(authority, space, &cursor, &lease);) {
        MUST(authority_find_lease(authority, space, lease.resource, &same));
        (void)authority_list_places(authority, &(struct queue_name){space, lease.resource}, nullptr,
                                    0);
    }
    for (uint32_t cursor = 0; authority_next_capability(authority, space, &cursor, &capability);)
        MUST(authority_find_capability(authority, space, capability.id, &capability));
    for (uint32_t cursor = 0; authority_next_actor(authority, &cursor, &actor);)
        (void)authority_holds_in(authority, &actor.key, space, 0);
}

static void run(struct span input)
{
    const struct authority_genesis genesis = {.limits = STATE_SAMPLE_LIMITS};
    const struct replica_config config = {.genesis = &genesis, .ledger_per_actor = 1};
    size_t size = replica_size(&genesis.limits);
    void *arena = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct span left = input;
    struct replica *replica;

    MUST(arena != MAP_FAILED);
    if (replica_restore(arena, &config, &(struct codec_source){state_bytes_next, &left},
                        &replica) == nullptr) {
        uint8_t memory[FUZZ_BYTES_MAX];
        struct state_bytes again = {.data = memory, .capacity = sizeof(memory)};
        const struct ledger *ledger = replica_ledger(replica);
        MUST(replica_save(replica, state_bytes_sink(&again)));
        MUST(span_eq(state_bytes_span(&again), input));
        for (uint32_t i = 0; i < ledger->n; i++)
            ask_everything(replica_authority(replica),
                           span_of(ledger->heads[i].space, strlen(ledger->heads[i].space)));
    }
    MUST(munmap(arena, size) == 0);
}

const struct fuzz_target fuzz_target = {.run = run};
