/* inclusion: certificates for records of a real ledger. tests/proof has the malformed ones. */
#include "common/pure/proof/inclusion.h"

#include "common/pure/base/hash.h"
#include "tests/support/unit.h"

constexpr unsigned HEIGHT = 5;

static struct ledger ledger;

static bool accept_all(const struct key *, struct span, const struct sig *)
{
    return true;
}

/* A ledger of `n` namespaces, of which number `index` has one record. */
static enum proof_verdict verify_among(uint32_t n, uint32_t index, uint32_t path_of)
{
    const struct validator_set set = {.epoch = 1, .n = 1, .check = accept_all};
    struct claim claim = {.kind = CLAIM_RECORD, .height = HEIGHT, .subject = {{7}}, .n_codes = 1};
    struct ledger_position heads[NAMESPACES_MAX];
    uint8_t leaf[1 + LEDGER_RECORD_BYTES] = {1}, path[INCLUSION_STEPS_MAX * INCLUSION_STEP_BYTES];
    uint8_t header[HEADER_BYTES_MAX], commit[QC_BYTES_MAX];
    struct inclusion inclusion = {.leaves = span_of(leaf, sizeof(leaf)), .n_records = 1};

    ledger_init(&ledger);
    ledger_record_encode(&(struct ledger_record){.subject = claim.subject}, leaf + 1);
    for (uint32_t i = 0; i < n; i++) {
        const char name[] = {(char)('0' + i)};
        struct ledger_head *head = ledger_head_of(&ledger, span_of(name, 1));
        if (i == index)
            ledger_append(head, HEIGHT, span_of(leaf + 1, LEDGER_RECORD_BYTES));
        heads[i] = (struct ledger_position){span_of(head->space, 1), head->n_records, head->chain,
                                            merkle_frontier_root(&head->tree)};
    }
    claim.space[0] = ledger.heads[index].space[0];
    const struct hash root = ledger_root(&ledger);
    const struct wire_header cites = {.prev_root = state_root_of(&inclusion.authority_root, &root)};
    const struct commit_proof certificate = {
        .cc = {.rank = {1, 1, 1}, .block = header_id(&cites), .signers = 1}};
    inclusion.tree_root = heads[index].tree_root;
    inclusion.path = span_of(path, inclusion_path(heads, n, path_of, path));
    inclusion.header = span_of(header, header_encode(&cites, header));
    inclusion.commit = span_of(commit, commit_proof_encode(&certificate, commit, sizeof(commit)));
    return inclusion_verify(&set, &claim, &inclusion);
}

START_TEST(every_head_has_a_path_to_the_ledger_root)
{
    for (uint32_t n = 1; n <= NAMESPACES_MAX; n++)
        for (uint32_t index = 0; index < n; index++)
            ck_assert_int_eq(verify_among(n, index, index), PROOF_VALID);
}

START_TEST(the_path_of_another_head_leads_elsewhere)
{
    for (uint32_t other = 1; other < 7; other++)
        ck_assert_int_eq(verify_among(7, 0, other), PROOF_NOT_INCLUDED);
}

UNIT_MAIN("inclusion", nullptr, nullptr, {
    tcase_add_test(tc, every_head_has_a_path_to_the_ledger_root);
    tcase_add_test(tc, the_path_of_another_head_leads_elsewhere);
})
