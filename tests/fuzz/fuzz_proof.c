/* A proof's JSON: what is taken is written the same. Every signature passes here, so that the
 * checks behind them are reached. */
#include "common/platform/json/json_input.h"
#include "common/platform/proof/proof.h"
#include "tests/fuzz/fuzz.h"

static bool accept_all(const struct key *, struct span, const struct sig *)
{
    return true;
}

static void check(const struct proof *proof)
{
    struct lineage_epoch epoch = {
        .set = {.chain = proof->chain, .epoch = proof->epoch, .n = 4, .check = accept_all}};
    const struct lineage lineage = {&epoch, 1};

    for (uint32_t i = 0; i < epoch.set.n; i++)
        epoch.ids[i] = card_digest(span_of((const char[]){'n', (char)('1' + i)}, 2));
    json_t *content = proof->content.size > 0 ? proof_content_json(proof) : nullptr;
    if (proof_check_evidence(proof, &epoch) == PROOF_VALID)
        json_decref(proof_report_valid(proof, &lineage, content));
    json_decref(content);
}

static void run(struct span input)
{
    struct error_detail detail = {""};
    json_t *json = nullptr;
    if (json_input_parse(input, 0, &json, &detail) != APM_OK)
        return;

    struct proof *proof = proof_from_json(json, &detail);
    if (proof != nullptr) {
        json_t *again = proof_to_json(proof);
        MUST(json_equal(json, again));
        json_decref(again);
        check(proof);
    } else {
        MUST(detail.text[0] != 0);
    }
    proof_destroy(&proof);
    json_decref(json);
}

/* The JSON exists twice. */
const struct fuzz_target fuzz_target = {
    .run = run, .heap_base = JSON_COST_INPUT + 144 * KIB, .heap_per_byte = 16};
