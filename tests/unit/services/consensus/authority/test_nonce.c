#include "services/consensus/authority/base/nonce.h"

#include <stdlib.h>

#include "tests/support/unit.h"

constexpr unsigned HEIGHTS_MAX = 20;

static struct nonces nonces;

static void setup(void)
{
    uint32_t capacity = nonces_capacity(HEIGHTS_MAX);

    nonces = (struct nonces){.heights_max = HEIGHTS_MAX};
    nonces.uses = calloc(capacity, sizeof(*nonces.uses));
    nonces.heights = calloc(HEIGHTS_MAX + 1, sizeof(*nonces.heights));
    const struct slot_index_config config = {
        .seed = {{1}},
        .slots_max = capacity,
        .links = calloc(slot_index_links(capacity), sizeof(uint32_t)),
        .keys = nonces.uses,
        .stride = sizeof(*nonces.uses),
        .key_size = NONCE_PAIR_BYTES,
    };
    slot_index_init(&nonces.index, &config);
}

static void teardown(void)
{
    free(nonces.uses);
    free(nonces.heights);
    free(nonces.index.config.links);
}

static void use(uint64_t nonce, uint32_t actor, uint64_t expiry_height)
{
    const struct nonce_bundle bundle = {{{(uint8_t)actor}}, nonce, expiry_height};
    nonce_use(&nonces, &bundle);
}

static bool is_used(uint64_t nonce, uint32_t actor)
{
    return nonce_is_used(&nonces, nonce_pair_of(&(struct key){{(uint8_t)actor}}, nonce),
                         nonces.height);
}

START_TEST(any_number_is_used_until_its_bundle_has_expired)
{
    static const uint64_t numbers[] = {0, 1, UINT64_MAX, UINT64_MAX - 1, UINT64_C(1) << 63};

    nonces_advance(&nonces, 0);
    for (size_t i = 0; i < N_ELEMENTS(numbers); i++) {
        ck_assert(!is_used(numbers[i], 3));
        use(numbers[i], 3, 5);
        ck_assert(is_used(numbers[i], 3));
        ck_assert(!is_used(numbers[i], 4));
    }
    while (nonces.height < 5)
        nonces_advance(&nonces, 0);
    ck_assert(is_used(0, 3));
    ck_assert(!nonce_is_used(&nonces, nonce_pair_of(&(struct key){{3}}, 0), 6));
    nonces_advance(&nonces, 0);
    ck_assert(!is_used(0, 3));
}
END_TEST

/* Else the repeat, refused once, would take effect when the first one has expired. */
START_TEST(a_repeat_that_expires_later_keeps_the_nonce_used)
{
    nonces_advance(&nonces, 0);
    use(7, 0, 3);
    use(7, 0, 9);
    use(7, 0, 5);
    while (nonces.height < 9)
        nonces_advance(&nonces, 0);
    ck_assert(is_used(7, 0));
    nonces_advance(&nonces, 0);
    ck_assert(!is_used(7, 0));
}
END_TEST

/* So that who repeats a request learns what became of it. */
START_TEST(the_first_height_is_known_as_long_as_the_nonce_is_used)
{
    const struct nonce_pair pair = {7, 0};

    nonces_advance(&nonces, 0);
    nonces_advance(&nonces, 0);
    ck_assert_uint_eq(nonce_first_height(&nonces, pair), 0);
    use(7, 0, 4);
    uint64_t first = nonces.height;
    nonces_advance(&nonces, 0);
    use(7, 0, 6); /* a repeat that was ordered, too */
    while (nonces.height < 6)
        nonces_advance(&nonces, 0);
    ck_assert_uint_eq(nonce_first_height(&nonces, pair), first);
    nonces_advance(&nonces, 0);
    ck_assert_uint_eq(nonce_first_height(&nonces, pair), 0);
    use(7, 0, 9);
    ck_assert_uint_eq(nonce_first_height(&nonces, pair), nonces.height);
}
END_TEST

constexpr unsigned ACTORS = 3;
constexpr unsigned NUMBERS = 60;

static uint32_t next_random(uint32_t *state)
{
    *state = *state * 1664525u + 1013904223u;
    return *state >> 8;
}

START_TEST(uses_match_a_naive_list_of_expiry_heights)
{
    uint64_t expiry[ACTORS][NUMBERS] = {{0}};
    uint32_t state = (uint32_t)_i + 1;

    for (uint32_t block = 0; block < 3000; block++) {
        nonces_advance(&nonces, 0);
        for (uint32_t n = next_random(&state) % 12; n > 0; n--) {
            uint32_t actor = next_random(&state) % ACTORS;
            uint32_t number = next_random(&state) % NUMBERS;
            uint64_t until = nonces.height + next_random(&state) % (HEIGHTS_MAX + 1);
            use(number, actor, until);
            if (until > expiry[actor][number])
                expiry[actor][number] = until;
        }
        for (uint32_t i = 0; i < ACTORS * NUMBERS; i++) {
            uint64_t until = expiry[i / NUMBERS][i % NUMBERS];
            ck_assert_int_eq(is_used(i % NUMBERS, i / NUMBERS), until >= nonces.height);
        }
    }
}
END_TEST

/* Full blocks for ever, all bundles of many blocks expiring at one height: there is always
 * room (nonce.c would abort), and no block frees more than its share. */
START_TEST(full_blocks_never_run_out_of_room)
{
    uint64_t nonce = 0;

    for (uint32_t block = 0; block < 6 * HEIGHTS_MAX; block++) {
        uint32_t n_expired = nonces.expired.n;
        nonces_advance(&nonces, 0);
        ck_assert_uint_le(n_expired, nonces.expired.n + 2 * BLOCK_BUNDLES_MAX);
        uint64_t until = (nonces.height / HEIGHTS_MAX + 1) * HEIGHTS_MAX;
        for (uint32_t i = 0; i < BLOCK_BUNDLES_MAX; i++)
            use(nonce++, 0, until);
    }
}
END_TEST

START_TEST(a_request_id_lasts_an_hour_however_many_blocks_pass)
{
    const uint64_t stride = bundle_request_stride(HEIGHTS_MAX), hour_ms = 3600000;

    nonces_begin_lasting(&nonces);
    nonces_advance(&nonces, 0);
    use(1, 3, 2 * stride);
    use(2, 3, 2 * stride + 1);
    while (nonces.height < 50 * HEIGHTS_MAX)
        nonces_advance(&nonces, nonces.height);
    nonces_advance(&nonces, hour_ms);
    ck_assert(is_used(1, 3) && !is_used(2, 3));
    ck_assert_uint_eq(nonce_first_height(&nonces, nonce_pair_of(&(struct key){{3}}, 1)), 1);
    nonces_advance(&nonces, hour_ms + NONCE_MINUTE_MS);
    ck_assert(!is_used(1, 3));
}
END_TEST

START_TEST(the_oldest_request_ids_give_way_before_the_room_is_full)
{
    const uint64_t stride = bundle_request_stride(HEIGHTS_MAX);
    uint64_t nonce = 0;

    nonces_begin_lasting(&nonces);
    while (nonces.height < 5 * HEIGHTS_MAX) {
        nonces_advance(&nonces, nonces.height * NONCE_MINUTE_MS / 4);
        for (uint32_t i = 0; i < BLOCK_BUNDLES_MAX; i++)
            use(nonce++, 0, (nonces.height + HEIGHTS_MAX) / stride * stride);
    }
    ck_assert(!is_used(0, 0) && is_used(nonce - 1, 0));
}
END_TEST

UNIT_MAIN("nonce", setup, teardown, {
    tcase_add_test(tc, any_number_is_used_until_its_bundle_has_expired);
    tcase_add_test(tc, a_repeat_that_expires_later_keeps_the_nonce_used);
    tcase_add_test(tc, the_first_height_is_known_as_long_as_the_nonce_is_used);
    tcase_add_loop_test(tc, uses_match_a_naive_list_of_expiry_heights, 0, 4);
    tcase_add_test(tc, a_request_id_lasts_an_hour_however_many_blocks_pass);
    tcase_add_test(tc, the_oldest_request_ids_give_way_before_the_room_is_full);
    tcase_add_test(tc, full_blocks_never_run_out_of_room);
})
