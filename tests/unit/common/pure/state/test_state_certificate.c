/* state_manifest and state_certificate: only the very state that a quorum signed passes. */
#include "common/pure/base/hash.h"
#include "common/pure/event/approval.h"
#include "tests/support/made_up_state.h"
#include "tests/support/unit.h"

static struct made_up_state state, other;
static struct validator_set set;

static void fixture(void)
{
    state = (struct made_up_state){.record = {.height = 7, .size = STATE_PIECE_BYTES + 10}};
    other = state;
    other.variant = 1;
    (void)made_up_manifest(&state);
    (void)made_up_manifest(&other);
    set = made_up_set(3);
}

START_TEST(each_piece_is_checked_by_itself)
{
    const struct state_manifest *manifest = &state.manifest;

    ck_assert_uint_eq(manifest->n_pieces, 2);
    ck_assert_uint_eq(state_piece_size(manifest, 1), 10);
    ck_assert(state_piece_is_right(manifest, 0, made_up_piece(&state, 0)));
    ck_assert(state_piece_is_right(manifest, 1, made_up_piece(&state, 1)));
    ck_assert(!state_piece_is_right(manifest, 0, made_up_piece(&state, 1)));
    ck_assert(!state_piece_is_right(manifest, 1, made_up_piece(&other, 1)));
    ck_assert(!state_piece_is_right(manifest, 1, span_of(made_up_piece(&state, 1).data, 9)));
    ck_assert(!state_piece_is_right(manifest, 2, made_up_piece(&state, 1)));
    ck_assert(!state_piece_is_right(manifest, UINT64_C(1) << 32 | 1, made_up_piece(&state, 1)));
}
END_TEST

START_TEST(size_and_pieces_have_to_agree)
{
    const uint64_t sizes[] = {0, STATE_PIECE_BYTES, 2 * STATE_PIECE_BYTES + 1, UINT64_MAX};
    struct wire_state_manifest record = state.record;
    struct state_manifest manifest;
    uint8_t bytes[512];

    record.pieces = state.manifest.pieces;
    for (size_t i = 0; i < N_ELEMENTS(sizes); i++) {
        record.size = sizes[i];
        size_t size = wire_encode(WIRE_state_manifest, &record, bytes, sizeof(bytes));
        ck_assert(!state_manifest_decode(span_of(bytes, size), &manifest));
    }
    for (size_t size = 0; size < state.manifest.bytes.size; size++)
        ck_assert(!state_manifest_decode(span_of(state.bytes, size), &manifest));
}
END_TEST

START_TEST(a_certificate_survives_its_encoding)
{
    const struct state_certificate made = made_up_certificate(&set, &state.manifest.id, 0xd);
    struct state_certificate read;
    uint8_t bytes[STATE_CERTIFICATE_BYTES_MAX];
    size_t size = state_certificate_encode(&made, bytes);

    ck_assert_int_eq(state_certificate_decode(span_of(bytes, size), &read), CERT_OK);
    ck_assert_int_eq(state_certificate_verify(&set, &read, &state.manifest), CERT_OK);
    for (size_t at = 0; at < size; at++) {
        bytes[at] ^= 1;
        ck_assert(state_certificate_decode(span_of(bytes, size), &read) != CERT_OK ||
                  state_certificate_verify(&set, &read, &state.manifest) != CERT_OK);
        bytes[at] ^= 1;
    }
}
END_TEST

START_TEST(right_pieces_under_a_wrong_certificate_are_refused)
{
    const struct state_manifest *manifest = &state.manifest;
    const struct validator_set later = made_up_set(4);
    struct state_certificate it = made_up_certificate(&set, &other.manifest.id, 7);

    ck_assert_int_eq(state_certificate_verify(&set, &it, manifest), CERT_INCONSISTENT);
    it.id = manifest->id;
    ck_assert_int_eq(state_certificate_verify(&set, &it, manifest), CERT_BAD_SIGNATURE);
    it = made_up_certificate(&set, &manifest->id, 3);
    ck_assert_int_eq(state_certificate_verify(&set, &it, manifest), CERT_NO_QUORUM);
    it.signers = 0x13;
    ck_assert_int_eq(state_certificate_verify(&set, &it, manifest), CERT_STRANGER);
    it.signers = 7;
    ck_assert_int_eq(state_certificate_verify(&later, &it, manifest), CERT_WRONG_EPOCH);
    it.epoch = later.epoch; /* the same keys, but they signed before */
    ck_assert_int_eq(state_certificate_verify(&later, &it, manifest), CERT_BAD_SIGNATURE);
    set.chain.b[0] = 1;
    it = made_up_certificate(&set, &manifest->id, 7);
    ck_assert_int_eq(state_certificate_verify(&set, &it, manifest), CERT_INCONSISTENT);
}
END_TEST

/* Even if somebody could choose a state's id freely, and took the id of a proposal. */
START_TEST(a_signature_of_a_state_is_no_approval_nor_the_reverse)
{
    const union event_payload removal = {.ValidatorRemoved = {.id = span_of("n4", 2)}};
    const struct hash content = approval_content(&set.chain, EVENT_ValidatorRemoved, &removal);
    const uint8_t seed[32] = {1};
    uint8_t secret[64], statement[STATEMENT_BYTES_MAX];
    struct approval approval;

    ck_assert_int_eq(crypto_sign_seed_keypair(approval.key.b, secret, seed), 0);
    set.keys[0] = approval.key;
    set.check = sig_check_ed25519;
    size_t size = statement_state(&set.chain, set.epoch, &content, statement);
    ck_assert_str_eq((const char *)statement, APPROVAL_TAG); /* which released signers know */
    (void)crypto_sign_detached(approval.signature.b, nullptr, statement, size, secret);
    ck_assert_int_eq(state_signature_verify(&set, 0, &content, &approval.signature), CERT_OK);
    ck_assert(!approval_verify(&approval, &set.chain, &content));

    approval_statement(&set.chain, &content, statement);
    (void)crypto_sign_detached(approval.signature.b, nullptr, statement, size, secret);
    ck_assert(approval_verify(&approval, &set.chain, &content));
    ck_assert_int_eq(state_signature_verify(&set, 0, &content, &approval.signature),
                     CERT_BAD_SIGNATURE);
}
END_TEST

/* Stored certificates and validators of other versions depend on all three hashes. */
START_TEST(what_is_signed_is_frozen)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_state(&set.chain, set.epoch, &state.manifest.id, statement);
    const struct hash digest = hash_bytes(span_of(statement, size));
    const struct hash_text text = hash_to_text(&digest);

    ck_assert_str_eq(text.text, "d1bb66464bc6f5e5fd8c3e13e7cbef377b3f0f430c35f9acca7b86d4234e7b6a");
}
END_TEST

UNIT_MAIN("state_certificate", fixture, nullptr, {
    tcase_add_test(tc, each_piece_is_checked_by_itself);
    tcase_add_test(tc, size_and_pieces_have_to_agree);
    tcase_add_test(tc, a_certificate_survives_its_encoding);
    tcase_add_test(tc, right_pieces_under_a_wrong_certificate_are_refused);
    tcase_add_test(tc, a_signature_of_a_state_is_no_approval_nor_the_reverse);
    tcase_add_test(tc, what_is_signed_is_frozen);
})
