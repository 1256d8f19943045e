#include "common/pure/ledger/ledger_proof.h"

#include "tests/support/good_certs.h"
#include "tests/support/unit.h"

constexpr unsigned SPACES = 3;

static uint8_t bytes[LEDGER_PROOF_BYTES_MAX];
static size_t size;
static struct ledger ledger;

/* Three namespaces with a record each, the second of which is proven. */
static void fixture(void)
{
    static const struct span spaces[SPACES] = {
        {(const uint8_t *)"a", 1}, {(const uint8_t *)"kernel", 6}, {(const uint8_t *)"z", 1}};
    struct ledger_position heads[SPACES];
    struct merkle_path path;
    uint8_t header[HEADER_BYTES_MAX], certificate[QC_BYTES_MAX];
    struct wire_ledger_proof proof = {.authority_root = filled(3)};

    all_good();
    ledger_init(&ledger);
    for (uint32_t i = 0; i < SPACES; i++) {
        struct ledger_head *head = ledger_head_of(&ledger, spaces[i]);
        const struct ledger_record record = {.subject = filled((uint8_t)i)};
        uint8_t encoded[LEDGER_RECORD_BYTES];
        ledger_record_encode(&record, encoded);
        ledger_append(head, 8, span_of(encoded, sizeof(encoded)));
        heads[i] =
            (struct ledger_position){spaces[i], 1, head->chain, merkle_frontier_root(&head->tree)};
    }
    ledger_proof_place(heads, SPACES, 1, &path, &proof);
    proof.ledger_root = ledger_root(&ledger);
    const struct wire_header cites = {
        .rank = {2, 5, 2},
        .height = 9,
        .prev_height = 8,
        .prev_root = state_root_of(&proof.authority_root, &proof.ledger_root),
    };
    proof.header = span_of(header, header_encode(&cites, header));
    good.by_cc.cc.block = header_id(&cites);
    sign_cc(&good.by_cc.cc);
    proof.certificate =
        span_of(certificate, commit_proof_encode(&good.by_cc, certificate, sizeof(certificate)));
    size = wire_encode(WIRE_ledger_proof, &proof, bytes, sizeof(bytes));
}

static enum ledger_proof_verdict verify(const char *space, struct ledger_vouched *ret_vouched)
{
    return ledger_proof_verify(&set, span_of(space, strlen(space)), span_of(bytes, size),
                               ret_vouched);
}

START_TEST(what_a_quorum_signed_is_proven)
{
    struct ledger_vouched vouched;

    ck_assert_int_eq(verify("kernel", &vouched), LEDGER_PROOF_OK);
    ck_assert_uint_eq(vouched.height, 8);
    ck_assert_uint_eq(vouched.n_records, 1);
    ck_assert(hash_eq(&vouched.chain, &ledger.heads[1].chain));
    ck_assert_int_eq(verify("z", &vouched), LEDGER_PROOF_NOT_CITED);
    set.epoch = 3;
    ck_assert_int_eq(verify("kernel", &vouched), LEDGER_PROOF_OTHER_EPOCH);
}
END_TEST

START_TEST(no_byte_of_it_can_be_another)
{
    struct ledger_vouched vouched;

    for (size_t i = 0; i < size; i++) {
        bytes[i] ^= 1;
        ck_assert_msg(verify("kernel", &vouched) != LEDGER_PROOF_OK, "byte %zu", i);
        bytes[i] ^= 1;
    }
    ck_assert_int_eq(verify("kernel", &vouched), LEDGER_PROOF_OK);
}
END_TEST

UNIT_MAIN("ledger_proof", fixture, nullptr, {
    tcase_add_test(tc, what_a_quorum_signed_is_proven);
    tcase_add_test(tc, no_byte_of_it_can_be_another);
})
