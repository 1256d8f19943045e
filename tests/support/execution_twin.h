/*
 * execution_twin - executes a block twice: on an execution, and on a copy that was saved and loaded
 * just before. Results and saved states have to be equal afterwards.
 *
 * authority_world.h does this for each block, so every test of execution also tests that nothing
 * which it relies on is missing from a saved state.
 */
#ifndef APM2_TESTS_EXECUTION_TWIN_H
#define APM2_TESTS_EXECUTION_TWIN_H

#include <check.h>
#include <sys/mman.h>

#include "services/consensus/authority/block/execute.h"
#include "tests/support/state_bytes.h"

#define TWIN_STATE_BYTES_MAX (48u * KIB)

struct twin_block {
    const struct wire_header *header;
    const struct bundle_view *bundles;
    uint32_t n_bundles;
};

/* False: too large, or a recovery has just been taken up. */
static inline bool twin_save(const struct execution *execution, struct state_bytes *bytes)
{
    struct codec codec = {.sink = state_bytes_sink(bytes)};

    execution_save(execution, &codec);
    const char *fault = codec_end(&codec);
    ck_assert_msg(fault == nullptr || strstr(fault, "piece") != nullptr ||
                      strstr(fault, "recovery") != nullptr ||
                      strstr(fault, "newer rules") != nullptr,
                  "saving: %s", fault);
    return fault == nullptr;
}

static inline void twin_apply(struct execution *execution, const struct authority_genesis *genesis,
                              const struct twin_block *block, struct executed *ret_executed)
{
    static uint8_t memory[2][TWIN_STATE_BYTES_MAX];
    struct state_bytes own = {.data = memory[0], .capacity = sizeof(memory[0])};
    struct state_bytes other = {.data = memory[1], .capacity = sizeof(memory[1])};
    bool is_saved = twin_save(execution, &own);

    execution_apply(execution, block->header, block->bundles, block->n_bundles, ret_executed);
    if (!is_saved)
        return;
    size_t size = execution_size(&genesis->limits);
    void *arena = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    ck_assert_ptr_ne(arena, MAP_FAILED);
    struct span left = state_bytes_span(&own);
    struct codec codec = {.source = &(struct codec_source){state_bytes_next, &left}};
    struct execution *twin =
        execution_load(arena, size, genesis, &(struct slot_seed){{7, 7}}, &codec);
    ck_assert_msg(codec_end(&codec) == nullptr, "loading: %s", codec.fault);

    struct executed executed;
    execution_apply(twin, block->header, block->bundles, block->n_bundles, &executed);
    ck_assert_msg(hash_eq(&executed.state_root, &ret_executed->state_root) &&
                      span_eq(executed.outcomes, ret_executed->outcomes),
                  "a restored state gives another result at height %llu",
                  (unsigned long long)executed.height);
    if (twin_save(execution, &own))
        ck_assert_msg(twin_save(twin, &other) &&
                          span_eq(state_bytes_span(&own), state_bytes_span(&other)),
                      "a restored state saves other bytes at height %llu",
                      (unsigned long long)executed.height);
    ck_assert_int_eq(munmap(arena, size), 0);
}

#endif
