/* A genesis document. */
#include "common/platform/json/json_input.h"
#include "common/platform/keys/genesis.h"
#include "tests/fuzz/fuzz.h"

static void run(struct span input)
{
    struct genesis *genesis = nullptr;
    struct error_detail detail = {""};
    struct hash chain;
    json_t *json = nullptr;
    if (json_input_parse(input, 0, &json, &detail) != APM_OK)
        return;

    (void)genesis_signatures_missing(json);
    bool has_chain = genesis_chain(json, &chain) == APM_OK;
    if (genesis_from_json(json, &genesis, &detail) == APM_OK)
        MUST(has_chain && hash_eq(&chain, &genesis->chain));
    else
        MUST(detail.text[0] != 0);
    genesis_destroy(&genesis);
    json_decref(json);
}

const struct fuzz_target fuzz_target = {.run = run,
                                        .heap_base =
                                            2 * sizeof(struct genesis) + JSON_COST_INPUT + 16 * KIB,
                                        .heap_per_byte = 8};
