/* The entry point beside versions of libsodium that deviate from MESSAGE 4. Check runs each test
 * in a new process, so each has a start of its own. */
#include "common/platform/signature/sig_check.h"

#include "common/platform/signature/edge_cases.h"
#include "common/platform/signature/key_tables.h"
#include "tests/signature/forge.h"
#include "tests/support/unit.h"

enum deviation {
    USES_COFACTOR = 1 << 0,
    TAKES_LARGE_S = 1 << 1,
    TAKES_ANY_KEY = 1 << 2,
    TAKES_ANY_R = 1 << 3,
    REFUSES_MIXED_KEYS = 1 << 4,
    TAKES_EVERYTHING = 1 << 5,
};

constexpr int DEVIATIONS = 6;

static unsigned deviations;
static unsigned n_asked;
static struct forge forge;

/* ---- another libsodium ---- */

/* Subtracts [scalar] of the point from the sum, bit by bit. */
static void subtract(struct curve_point *sum, const uint8_t scalar[32], struct curve_point point)
{
    struct curve_point product = CURVE_NEUTRAL;
    struct curve_addend multiples[2];

    curve_multiples(FIELD_PORTABLE, &point, 2, multiples);
    for (unsigned bit = 256; bit-- > 0;) {
        curve_double(FIELD_PORTABLE, &product);
        if ((scalar[bit / 8] >> bit % 8 & 1) != 0)
            curve_add(FIELD_PORTABLE, &product, &multiples[0], false);
    }
    curve_multiples(FIELD_PORTABLE, &product, 2, multiples);
    curve_add(FIELD_PORTABLE, sum, &multiples[0], true);
}

static bool has_acceptable_form(const uint8_t *sig, const uint8_t *key)
{
    uint8_t order[32] = {0};

    forge_add_order(order);
    return ((deviations & TAKES_LARGE_S) != 0 || sodium_compare(sig + 32, order, 32) < 0) &&
           ((deviations & TAKES_ANY_KEY) != 0 || curve_is_admissible(key)) &&
           ((deviations & TAKES_ANY_R) != 0 || curve_is_admissible(sig)) &&
           ((deviations & REFUSES_MIXED_KEYS) == 0 || crypto_core_ed25519_is_valid_point(key) == 1);
}

static bool deviant_accepts(const uint8_t *sig, struct span message, const uint8_t *key)
{
    uint8_t input[64 + FORGE_MESSAGE_MAX], digest[64], challenge[32];
    struct curve_point a, rest;

    if (!has_acceptable_form(sig, key) || !curve_decode(FIELD_PORTABLE, key, &a) ||
        !curve_decode(FIELD_PORTABLE, sig, &rest))
        return false;
    memcpy(input, sig, 32);
    memcpy(input + 32, key, 32);
    memcpy(input + 64, message.data, message.size);
    crypto_hash_sha512(digest, input, 64 + message.size);
    crypto_core_ed25519_scalar_reduce(challenge, digest);
    field_sub_portable(&FIELD_ZERO, &a.x, &a.x);
    field_sub_portable(&FIELD_ZERO, &a.t, &a.t);
    subtract(&rest, challenge, a);
    subtract(&rest, sig + 32, curve_base);
    for (unsigned i = 0; i < 3 && (deviations & USES_COFACTOR) != 0; i++)
        curve_double(FIELD_PORTABLE, &rest);
    return field_eq(&rest.y, &rest.z);
}

int real_verify(const uint8_t *sig, const uint8_t *message, unsigned long long size,
                const uint8_t *key) __asm__("__real_crypto_sign_verify_detached");
int false_verify(const uint8_t *sig, const uint8_t *message, unsigned long long size,
                 const uint8_t *key) __asm__("__wrap_crypto_sign_verify_detached");

int false_verify(const uint8_t *sig, const uint8_t *message, unsigned long long size,
                 const uint8_t *key)
{
    n_asked++;
    if (deviations == 0)
        return real_verify(sig, message, size, key);
    if (deviations == TAKES_EVERYTHING)
        return 0;
    return deviant_accepts(sig, span_of(message, size), key) ? 0 : -1;
}

/* ---- tests ---- */

static bool check(const struct forged_signature *it)
{
    return sig_check_ed25519(&it->key, forged_message(it), &it->sig);
}

/* With a `torsion` other than 0, it is valid only with the cofactor. */
static struct forged_signature signed_by(const struct forged_point *key, unsigned torsion)
{
    const struct forged_point commitment = forge_point(&forge, forge_scalar(&forge), torsion);

    return forge_sign(&forge, key, &commitment, true);
}

static void expect_edge_cases(bool with_tables)
{
    for (size_t i = 0; i < edge_cases_count(); i++) {
        const struct edge_case edge = edge_case_at(i);
        if (with_tables)
            sig_check_pin(&edge.key, 1);
        ck_assert_msg(sig_check_ed25519(&edge.key, edge.message, &edge.sig) == edge.is_valid, "%s",
                      edge.name);
    }
}

START_TEST(the_edge_cases_are_judged_as_by_the_installed_libsodium)
{
    const struct sig_check_setup setup = sig_check_start();

    ck_assert_pstr_eq(setup.libsodium_fault, nullptr);
    ck_assert_int_eq(setup.path, sig_check_best_path());
    expect_edge_cases(false);
    expect_edge_cases(true);
    ck_assert_uint_eq(sig_check_count().overruled, 0);
}
END_TEST

START_TEST(each_edge_case_is_valid_under_some_relaxed_rule)
{
    deviations = USES_COFACTOR | TAKES_LARGE_S | TAKES_ANY_KEY | TAKES_ANY_R;
    for (size_t i = 0; i < edge_cases_count(); i++) {
        const struct edge_case edge = edge_case_at(i);
        ck_assert_msg(deviant_accepts(edge.sig.b, edge.message, edge.key.b), "%s", edge.name);
    }
}
END_TEST

START_TEST(a_libsodium_that_deviates_is_never_asked_again)
{
    deviations = 1u << _i;
    ck_assert_ptr_nonnull(sig_check_start().libsodium_fault);
    n_asked = 0;
    expect_edge_cases(false);
    ck_assert_uint_eq(sig_check_count().with_table, 0);
    expect_edge_cases(true);
    ck_assert_uint_gt(sig_check_count().with_table, 0);
    ck_assert_uint_eq(n_asked, 0);
}
END_TEST

START_TEST(a_program_without_a_start_follows_the_rule_too)
{
    const struct forged_point key = forge_ordinary(&forge);
    const struct forged_signature good = signed_by(&key, 0), odd = signed_by(&key, 1);

    deviations = USES_COFACTOR;
    ck_assert(deviant_accepts(odd.sig.b, forged_message(&odd), odd.key.b));
    ck_assert(!check(&odd));
    for (unsigned i = 0; i <= KEY_TABLES_SMALL_EARNED; i++)
        ck_assert(check(&good));
    ck_assert_uint_eq(sig_check_count().with_table, 1);
    ck_assert(!check(&odd));
}
END_TEST

START_TEST(a_few_valid_signatures_cost_neither_the_test_nor_a_table)
{
    const struct forged_point key = forge_ordinary(&forge);
    const struct forged_signature good = signed_by(&key, 0);

    for (unsigned i = 0; i < 100; i++)
        ck_assert(check(&good));
    ck_assert_uint_eq(n_asked, 0);
    ck_assert_uint_eq(sig_check_count().tables, 0);
    for (unsigned i = 0; i < 100; i++)
        ck_assert(check(&good));
    ck_assert_uint_eq(n_asked, edge_cases_count() + KEY_TABLES_SMALL_EARNED);
    ck_assert_uint_eq(sig_check_count().with_table, 100 - KEY_TABLES_SMALL_EARNED);
    ck_assert_uint_eq(sig_check_count().without_table, 100 + KEY_TABLES_SMALL_EARNED);
}
END_TEST

START_TEST(invalid_signatures_earn_no_table)
{
    const struct forged_point key = forge_ordinary(&forge);
    const struct forged_signature odd = signed_by(&key, 4);

    for (unsigned i = 0; i < 2 * KEY_TABLES_SMALL_EARNED; i++)
        ck_assert(!check(&odd));
    ck_assert_uint_eq(sig_check_count().tables, 0);
}
END_TEST

START_TEST(libsodium_judges_what_a_table_refuses)
{
    const struct forged_point key = forge_ordinary(&forge);
    const struct forged_signature good = signed_by(&key, 0), odd = signed_by(&key, 4);

    sig_check_pin(&key.encoding, 1);
    n_asked = 0;
    ck_assert(check(&good));
    ck_assert_uint_eq(n_asked, 0);
    ck_assert(!check(&odd));
    ck_assert_uint_eq(n_asked, 1);
    deviations = TAKES_EVERYTHING; /* looks like a bug in our arithmetic */
    ck_assert(check(&odd));
    ck_assert_uint_eq(sig_check_count().overruled, 1);
}
END_TEST

UNIT_MAIN("sig_check", nullptr, nullptr, {
    forge_init(&forge, 1);
    tcase_add_test(tc, the_edge_cases_are_judged_as_by_the_installed_libsodium);
    tcase_add_test(tc, each_edge_case_is_valid_under_some_relaxed_rule);
    tcase_add_loop_test(tc, a_libsodium_that_deviates_is_never_asked_again, 0, DEVIATIONS);
    tcase_add_test(tc, a_program_without_a_start_follows_the_rule_too);
    tcase_add_test(tc, a_few_valid_signatures_cost_neither_the_test_nor_a_table);
    tcase_add_test(tc, invalid_signatures_earn_no_table);
    tcase_add_test(tc, libsodium_judges_what_a_table_refuses);
})
