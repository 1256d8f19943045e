/* range_intact: how far a range that a peer gave can stand in for blocks that are damaged here. */
#include "services/anti-entropy/core/range_check.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/merkle/merkle.h"
#include "tests/support/unit.h"

constexpr unsigned BLOCKS = 3;
constexpr unsigned FIRST = 7;
constexpr unsigned BLOCK_BYTES = 1024;

static uint8_t bytes[BLOCKS][BLOCK_BYTES];
static struct span blocks[BLOCKS];
static struct hash ids[BLOCKS + 1]; /* of the block before each */
static struct validator_set set;

/* `named`: the bundle that the header names; `given`: the one that comes with the block. */
static void put_block(uint32_t i, const char *named, const char *given)
{
    const struct hash id = hash_bytes(span_of(named, 3));
    const struct span bundle = span_of(given, strlen(given));
    const struct wire_header header = {
        .height = FIRST + i, .parent = ids[i], .payload_root = merkle_root_of_hashes(&id, 1)};
    uint8_t head[HEADER_BYTES_MAX], proposal[BLOCK_BYTES / 2];
    size_t size = wire_encode(WIRE_header, &header, head, sizeof(head));
    const struct wire_proposal message = {.header = span_of(head, size), .bundles = hash_span(&id)};

    ids[i + 1] = hash_bytes(message.header);
    size = wire_encode(WIRE_proposal, &message, proposal, sizeof(proposal));
    MUST(size > 0);
    const struct wire_sync_block block = {
        .proposal = span_of(proposal, size),
        .bundles = {.n = bundle.size > 0, .items = &bundle},
    };
    blocks[i] = span_of(bytes[i], wire_encode(WIRE_sync_block, &block, bytes[i], BLOCK_BYTES));
    MUST(blocks[i].size > 0);
}

static void begin(void)
{
    ids[0] = (struct hash){{9}};
    for (uint32_t i = 0; i < BLOCKS; i++)
        put_block(i, "abc", "abc");
}

static uint64_t look(struct hash last, struct span proof, struct hash *ret_last)
{
    const struct wire_range range = {.blocks = {.n = BLOCKS, .items = blocks}, .proof = proof};
    uint64_t height = range_intact(&set, &range, FIRST, &last);

    *ret_last = last;
    return height;
}

START_TEST(all_of_it_is_intact)
{
    struct hash last;

    ck_assert_uint_eq(look(ids[0], span_of(nullptr, 0), &last), FIRST + BLOCKS - 1);
    ck_assert(hash_eq(&last, &ids[BLOCKS]));
    ck_assert_uint_eq(look((struct hash){{0}}, span_of(nullptr, 0), &last), FIRST + BLOCKS - 1);
}
END_TEST

START_TEST(it_ends_before_a_damaged_or_missing_bundle)
{
    const char *const given[] = {"abd", ""};
    struct hash last;

    put_block(1, "abc", given[_i]);
    ck_assert_uint_eq(look(ids[0], span_of(nullptr, 0), &last), FIRST);
    ck_assert(hash_eq(&last, &ids[1]));
}
END_TEST

START_TEST(another_chain_is_worth_nothing)
{
    struct hash last;

    ck_assert_uint_eq(look((struct hash){{8}}, span_of(nullptr, 0), &last), FIRST - 1);
}
END_TEST

START_TEST(a_wrong_certificate_spoils_all)
{
    struct hash last;

    ck_assert_uint_eq(look(ids[0], span_of("xyz", 3), &last), FIRST - 1);
}
END_TEST

UNIT_MAIN("range_check", begin, nullptr, {
    tcase_add_test(tc, all_of_it_is_intact);
    tcase_add_loop_test(tc, it_ends_before_a_damaged_or_missing_bundle, 0, 2);
    tcase_add_test(tc, another_chain_is_worth_nothing);
    tcase_add_test(tc, a_wrong_certificate_spoils_all);
})
