/* range_answer: which of a store's blocks are sent, and with which proof. */
#include "common/platform/ledger/query/range_answer.h"

#include "common/pure/cert/cert.h"
#include "tests/support/unit.h"

static struct range_answer answer;

static void begin(uint64_t max_blocks)
{
    (void)range_answer_begin(&(struct wire_range_request){.max_blocks = max_blocks}, &answer);
}

static void setup(void)
{
    begin(UINT64_MAX);
}

static void add_citing(uint64_t epoch, const struct qc *justify, const char *proof)
{
    const struct wire_header header = {.height = answer.n_rows + 1, .rank = {.epoch = epoch}};
    uint8_t head[HEADER_BYTES_MAX], cited[QC_BYTES_MAX], bytes[2 * HEADER_BYTES_MAX];
    const struct wire_proposal proposal = {
        .justify =
            span_of(cited, justify != nullptr ? qc_encode(justify, cited, sizeof(cited)) : 0),
        .header = span_of(head, wire_encode(WIRE_header, &header, head, sizeof(head)))};
    const struct wire_sync_block block = {
        .proposal = span_of(bytes, wire_encode(WIRE_proposal, &proposal, bytes, sizeof(bytes)))};

    range_answer_add(&answer, &block, span_of(proof, strlen(proof)));
}

static void add(uint64_t epoch, const char *proof)
{
    add_citing(epoch, nullptr, proof);
}

/* Blocks without a proof of their own, a digit each: its term. A block's id is its height. */
static void add_chain(const char *terms)
{
    struct qc qc = {.signers = 1};

    for (uint8_t i = 0; terms[i] != 0; i++) {
        add_citing(1, i > 0 ? &qc : nullptr, "");
        qc.parent = qc.block;
        qc.parent_rank = qc.rank;
        qc.block.b[0] = i + 1;
        qc.rank = (struct rank){1, (uint64_t)(terms[i] - '0'), i + 1u};
    }
}

static void expect(uint32_t n_blocks, const char *proof)
{
    const struct wire_range range = range_answer_message(&answer, 0);

    ck_assert_uint_eq(range.blocks.n, n_blocks);
    ck_assert(span_eq(range.proof, span_of(proof, strlen(proof))));
    range_answer_release(&answer);
}

START_TEST(it_ends_at_the_last_proof)
{
    add(1, "");
    add(1, "second");
    add(1, "");
    expect(2, "second");
}
END_TEST

START_TEST(the_root_of_a_recovery_needs_no_proof)
{
    add(1, "first");
    add(1, "");
    add(2, "third");
    add(2, "fourth");
    expect(2, "");
}
END_TEST

START_TEST(the_root_of_a_recovery_keeps_its_proof)
{
    add(1, "");
    add(1, "second");
    add(2, "");
    expect(2, "second");
}
END_TEST

START_TEST(a_full_range_does_not_reach_the_root)
{
    add(1, "first");
    for (uint32_t i = 0; i < RANGE_BLOCKS_MAX; i++)
        add(1, "");
    add(2, "later");
    expect(1, "first");
}
END_TEST

static const struct row {
    const char *terms;
    uint32_t max_blocks;
    bool is_outline;
    uint32_t n_sent;
    bool is_proven;
} rows[] = {
    {"11111", 9, false, 3, true}, {"11111", 2, false, 2, true},  {"11112", 3, false, 3, true},
    {"11122", 3, false, 2, true}, {"12345", 3, false, 3, false}, {"11", 3, false, 2, false},
    {"123333", 9, true, 3, true},
};

START_TEST(a_grandchild_proves_a_block)
{
    const struct row *row = &rows[_i];
    struct commit_proof proof;

    begin(row->max_blocks);
    answer.is_outline = row->is_outline;
    add_chain(row->terms);
    const struct wire_range range = range_answer_message(&answer, 0);
    ck_assert_uint_eq(range.blocks.n, row->n_sent);
    ck_assert((commit_proof_decode(range.proof, &proof) == CERT_OK) == row->is_proven);
    ck_assert(!row->is_proven || commit_proof_block(&proof).b[0] == row->n_sent);
    range_answer_release(&answer);
}
END_TEST

UNIT_MAIN("range_answer", setup, nullptr, {
    tcase_add_loop_test(tc, a_grandchild_proves_a_block, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, it_ends_at_the_last_proof);
    tcase_add_test(tc, the_root_of_a_recovery_needs_no_proof);
    tcase_add_test(tc, the_root_of_a_recovery_keeps_its_proof);
    tcase_add_test(tc, a_full_range_does_not_reach_the_root);
})
