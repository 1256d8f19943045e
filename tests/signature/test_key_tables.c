#include "common/platform/signature/key_tables.h"

#include "common/platform/signature/sig_check.h"
#include "tests/signature/forge.h"
#include "tests/support/unit.h"

constexpr unsigned PLACES = 3;
constexpr unsigned SIGNERS = 8;
constexpr unsigned THREADS = 4;
#define EARNED KEY_TABLES_SMALL_EARNED

static struct key_tables tables;
static struct forge forge;
static struct forged_signature good[SIGNERS], bad[SIGNERS];
static struct key keys[SIGNERS];

static void set_up(void)
{
    key_tables_init(&tables, &(struct key_tables_config){.path = sig_check_best_path(),
                                                         .n_places = {PLACES, PLACES}});
}

static void tear_down(void)
{
    key_tables_release(&tables);
}

static void make_signers(void)
{
    forge_init(&forge, 1);
    for (unsigned i = 0; i < SIGNERS; i++) {
        const struct forged_point key = forge_ordinary(&forge), commitment = forge_ordinary(&forge);
        good[i] = bad[i] = forge_sign(&forge, &key, &commitment, true);
        bad[i].sig.b[40] ^= 1;
        keys[i] = key.encoding;
    }
}

static enum table_verdict check(const struct forged_signature *it)
{
    return key_tables_check(&tables, &it->key, forged_message(it), &it->sig);
}

/* What sig_check_ed25519 does with n valid signatures. */
static void sign(unsigned signer, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        if (check(&good[signer]) == TABLE_MISSING)
            key_tables_credit(&tables, &keys[signer]);
    }
}

/* A bit for each signer that has a table. It asks with invalid signatures, which change nothing. */
static unsigned holders(void)
{
    unsigned found = 0;

    for (unsigned i = 0; i < SIGNERS; i++) {
        enum table_verdict verdict = check(&bad[i]);
        ck_assert_int_ne(verdict, TABLE_VALID);
        found |= (unsigned)(verdict == TABLE_INVALID) << i;
    }
    return found;
}

static void fill(void)
{
    for (unsigned i = 0; i < PLACES; i++)
        sign(i, EARNED);
    ck_assert_uint_eq(holders(), 0x07);
}

START_TEST(a_key_earns_its_table)
{
    sign(0, EARNED - 1);
    ck_assert_uint_eq(holders(), 0);
    ck_assert_ptr_null(tables.base);
    sign(0, 1);
    ck_assert_uint_eq(holders(), 0x01);
    ck_assert_int_eq(check(&good[0]), TABLE_VALID);
}
END_TEST

START_TEST(the_idlest_table_is_replaced_whatever_invalid_signatures_name_it)
{
    fill();
    sign(3, 1);
    sign(0, 1);
    for (unsigned i = 1; i < EARNED; i++) {
        ck_assert_int_eq(check(&bad[1]), TABLE_INVALID);
        sign(3, 1);
    }
    ck_assert_uint_eq(holders(), 0x0d);
    ck_assert_int_eq(check(&good[3]), TABLE_VALID);
    ck_assert_uint_eq(key_tables_count(&tables, ED25519_SMALL), PLACES);
}
END_TEST

START_TEST(more_keys_than_places_in_turn_replace_nothing)
{
    fill();
    for (unsigned round = 0; round < 32 * EARNED; round++) {
        for (unsigned i = 0; i < SIGNERS; i++)
            sign(i, 1);
        if (round % 8 == 7)
            ck_assert_uint_eq(holders(), 0x07);
    }
}
END_TEST

START_TEST(a_busy_key_is_found_among_many_that_sign_once)
{
    struct key passer_by;

    for (unsigned i = 0; i < 20 * KEY_TABLES_BUCKETS * KEY_TABLES_WAYS; i++) {
        forge_bytes(&forge, &passer_by, sizeof(passer_by));
        key_tables_credit(&tables, &passer_by);
        if (i % 1000 == 0)
            sign(5, 1);
    }
    ck_assert_uint_eq(holders(), 0x20);
    ck_assert_uint_eq(key_tables_count(&tables, ED25519_SMALL), 1);
}
END_TEST

/* A bit for each signer that has a large table. */
static unsigned large_holders(void)
{
    unsigned found = 0;

    for (uint32_t at = 0; at < key_tables_count(&tables, ED25519_LARGE); at++) {
        const struct ed25519_table *table = tables.tiers[ED25519_LARGE].places[at].table;
        ck_assert_int_eq(table->size, ED25519_LARGE);
        for (unsigned i = 0; i < SIGNERS; i++)
            found |= (unsigned)key_eq(&table->key, &keys[i]) << i;
    }
    return found;
}

#define EARNED_BOTH (EARNED + KEY_TABLES_LARGE_EARNED)

START_TEST(a_busy_key_earns_a_large_table_by_valid_signatures)
{
    sign(2, EARNED_BOTH - 1);
    ck_assert_int_eq(check(&bad[2]), TABLE_INVALID);
    ck_assert_uint_eq(large_holders(), 0);
    sign(2, 1);
    ck_assert_uint_eq(large_holders(), 0x04);
    for (unsigned i = 3; i < 3 + PLACES; i++)
        sign(i, EARNED);
    ck_assert_uint_eq(holders(), 0x3c); /* its small table has made room */
}
END_TEST

START_TEST(pinned_keys_keep_their_large_tables_until_the_next_pin)
{
    for (unsigned i = 0; i < PLACES; i++)
        sign(i, EARNED_BOTH);
    key_tables_pin(&tables, (struct key[]){keys[4], keys[0]}, 2);
    ck_assert_uint_eq(large_holders(), 0x15);
    sign(5, EARNED_BOTH);
    sign(6, EARNED_BOTH);
    ck_assert_uint_eq(large_holders(), 0x51);
    key_tables_pin(&tables, &keys[6], 1);
    sign(1, EARNED_BOTH);
    sign(2, EARNED_BOTH);
    ck_assert_uint_eq(large_holders(), 0x46);
}
END_TEST

/* ---- work, in operations on points ---- */

static thread_local uint64_t n_operations;

#define COUNTED(name, n, parameters, arguments)                                                    \
    void real_##name parameters __asm__("__real_" #name);                                          \
    void counted_##name parameters __asm__("__wrap_" #name);                                       \
    void counted_##name parameters                                                                 \
    {                                                                                              \
        n_operations += (n);                                                                       \
        real_##name arguments;                                                                     \
    }

COUNTED(curve_double, 1, (enum field_path path, struct curve_point *point), (path, point))
COUNTED(curve_add, 1,
        (enum field_path path, struct curve_point *point, const struct curve_addend *addend,
         bool is_subtracted),
        (path, point, addend, is_subtracted))
/* Preparing a multiple for additions costs as much as computing it. */
COUNTED(curve_multiples, 2 * (uint64_t)n,
        (enum field_path path, struct curve_point *point, unsigned n, struct curve_addend *ret),
        (path, point, n, ret))

/* libsodium doubles for each of 253 bits, and adds for every sixth bit of both scalars. */
constexpr unsigned OPERATIONS_WITHOUT_TABLE = 253u + 2u * 253u / 6u;

START_TEST(a_key_costs_at_most_half_more_whenever_it_is_thrown_away)
{
    sign(1, EARNED); /* the process builds the base's table only once */
    n_operations = 0;
    for (uint64_t n = 1; n <= EARNED_BOTH + 1; n++) {
        if (check(&good[0]) == TABLE_MISSING) {
            n_operations += OPERATIONS_WITHOUT_TABLE;
            key_tables_credit(&tables, &keys[0]);
        }
        ck_assert_uint_le(n_operations, n * OPERATIONS_WITHOUT_TABLE * 3 / 2);
        if (n == EARNED)
            ck_assert_uint_gt(n_operations, n * OPERATIONS_WITHOUT_TABLE);
        if (n >= 2 * EARNED)
            ck_assert_uint_lt(n_operations, n * OPERATIONS_WITHOUT_TABLE);
    }
    ck_assert_uint_eq(large_holders(), 0x01);
}
END_TEST

START_TEST(an_unusable_key_takes_no_place)
{
    const struct key unusable[] = {{{0}}, {{2}}}; /* of order 4, and not on the curve */

    key_tables_pin(&tables, unusable, 2);
    ck_assert_uint_eq(key_tables_count(&tables, ED25519_LARGE), 0);
    fill();
    key_tables_pin(&tables, keys, PLACES);
    key_tables_pin(&tables, unusable, 2);
    ck_assert_uint_eq(large_holders(), 0x07);
    for (unsigned i = 0; i < EARNED; i++)
        key_tables_credit(&tables, &unusable[1]);
    for (unsigned i = 0; i < PLACES; i++)
        ck_assert_int_eq(check(&good[i]), TABLE_VALID);
}
END_TEST

START_TEST(a_key_that_begins_like_another_does_not_use_its_table)
{
    struct forged_signature twin = good[0];

    fill();
    twin.key.b[31] ^= 0x80;
    ck_assert_int_eq(check(&twin), TABLE_MISSING);
}
END_TEST

static atomic_bool is_over;
static atomic_uint n_wrong, n_served;

static void *keep_checking(void *)
{
    for (unsigned i = 0; !atomic_load(&is_over); i++) {
        enum table_verdict verdict = check(&good[i % SIGNERS]);
        n_wrong += verdict == TABLE_INVALID;
        n_served += verdict == TABLE_VALID;
        if (verdict == TABLE_MISSING)
            key_tables_credit(&tables, &keys[i % SIGNERS]);
    }
    return nullptr;
}

START_TEST(readers_never_see_a_table_that_is_being_replaced)
{
    pthread_t threads[THREADS];

    for (unsigned i = 0; i < THREADS; i++)
        ck_assert_int_eq(pthread_create(&threads[i], nullptr, keep_checking, nullptr), 0);
    for (unsigned i = 0; i < 100 || atomic_load(&n_served) < 2000; i++)
        key_tables_pin(&tables, &keys[i % SIGNERS], 1);
    atomic_store(&is_over, true);
    for (unsigned i = 0; i < THREADS; i++)
        ck_assert_int_eq(pthread_join(threads[i], nullptr), 0);
    ck_assert_uint_eq(atomic_load(&n_wrong), 0);
}
END_TEST

START_TEST(a_table_is_either_read_or_rewritten)
{
    fill();
    tables.tiers[ED25519_SMALL].places[0].users++; /* a reader in the middle of its check */
    sign(3, EARNED);
    tables.tiers[ED25519_SMALL].places[0].users--;
    ck_assert_uint_eq(holders(), 0x0d);
    tables.tiers[ED25519_SMALL].places[0].users = KEY_PLACE_REWRITING;
    ck_assert_uint_eq(holders(), 0x0c);
}
END_TEST

UNIT_MAIN("key_tables", set_up, tear_down, {
    make_signers();
    tcase_add_test(tc, a_key_earns_its_table);
    tcase_add_test(tc, the_idlest_table_is_replaced_whatever_invalid_signatures_name_it);
    tcase_add_test(tc, more_keys_than_places_in_turn_replace_nothing);
    tcase_add_test(tc, a_busy_key_is_found_among_many_that_sign_once);
    tcase_add_test(tc, a_busy_key_earns_a_large_table_by_valid_signatures);
    tcase_add_test(tc, pinned_keys_keep_their_large_tables_until_the_next_pin);
    tcase_add_test(tc, a_key_costs_at_most_half_more_whenever_it_is_thrown_away);
    tcase_add_test(tc, an_unusable_key_takes_no_place);
    tcase_add_test(tc, a_key_that_begins_like_another_does_not_use_its_table);
    tcase_add_test(tc, a_table_is_either_read_or_rewritten);
    tcase_add_test(tc, readers_never_see_a_table_that_is_being_replaced);
})
