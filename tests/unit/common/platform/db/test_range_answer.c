/* range_answer: which of a store's blocks are sent, and with which proof. */
#include "common/platform/db/range_answer.h"

#include "tests/support/unit.h"

static struct range_answer answer;

static void add(uint64_t epoch, const char *proof)
{
    const struct wire_header header = {.height = answer.n + 1, .rank = {.epoch = epoch}};
    uint8_t head[HEADER_BYTES_MAX], bytes[2 * HEADER_BYTES_MAX];
    const struct wire_proposal proposal = {
        .header = span_of(head, wire_encode(WIRE_header, &header, head, sizeof(head)))};
    const struct wire_sync_block block = {
        .proposal = span_of(bytes, wire_encode(WIRE_proposal, &proposal, bytes, sizeof(bytes)))};

    range_answer_add(&answer, &block, span_of(proof, strlen(proof)));
}

static void expect(uint32_t n_blocks, const char *proof)
{
    const struct wire_range range = range_answer_message(&answer, 0);

    ck_assert_uint_eq(range.blocks.n, n_blocks);
    ck_assert(span_eq(range.proof, span_of(proof, strlen(proof))));
    range_answer_release(&answer);
    answer = (struct range_answer){0};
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

UNIT_MAIN("range_answer", NULL, NULL, {
    tcase_add_test(tc, it_ends_at_the_last_proof);
    tcase_add_test(tc, the_root_of_a_recovery_needs_no_proof);
    tcase_add_test(tc, the_root_of_a_recovery_keeps_its_proof);
    tcase_add_test(tc, a_full_range_does_not_reach_the_root);
})
