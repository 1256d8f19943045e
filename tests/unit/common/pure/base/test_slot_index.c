#include "common/pure/base/slot_index.h"

#include "tests/support/unit.h"

constexpr unsigned SLOTS = 500;

/* Keys of an odd size within larger elements, as callers have them. */
struct element {
    uint32_t before;
    uint8_t key[12];
    uint32_t after;
};

static struct element elements[SLOTS];
#define BUCKETS (SLOT_INDEX_BUCKETS_PER_SLOT * SLOTS)
static uint32_t links[BUCKETS + 2 * SLOTS];

static void index_of_seed(struct slot_index *index, uint8_t seed)
{
    const struct slot_index_config config = {
        .seed = {{seed}},
        .slots_max = SLOTS,
        .links = links,
        .keys = elements[0].key,
        .stride = sizeof(elements[0]),
        .key_size = sizeof(elements[0].key),
    };

    ck_assert_uint_eq(slot_index_links(SLOTS), N_ELEMENTS(links));
    slot_index_init(index, &config);
}

static void key_of(uint32_t n, uint8_t ret_key[12])
{
    memset(ret_key, 0x55, 12);
    memcpy(ret_key + 4, &n, sizeof(n));
}

static uint32_t next_random(uint32_t *state)
{
    *state = *state * 1664525u + 1013904223u;
    return *state >> 8;
}

/* Slots come and go at random, so that buckets are added under chains of every length. */
START_TEST(an_index_finds_what_is_in_it_and_nothing_else)
{
    struct slot_index index;
    uint32_t slots[2 * SLOTS], state = (uint32_t)_i, n = 0;
    bool is_taken[SLOTS] = {false};
    memset(slots, 0xff, sizeof(slots));
    index_of_seed(&index, (uint8_t)_i);

    for (uint32_t round = 0; round < 50000; round++) {
        uint32_t number = next_random(&state) % N_ELEMENTS(slots);
        uint8_t key[12];
        key_of(number, key);
        ck_assert_uint_eq(slot_index_find(&index, key), slots[number]);
        if (slots[number] != SLOT_NONE) {
            slot_index_remove(&index, slots[number]);
            is_taken[slots[number]] = false;
            slots[number] = SLOT_NONE;
            n--;
        } else if (n < SLOTS) {
            uint32_t slot = next_random(&state) % SLOTS;
            while (is_taken[slot])
                slot = (slot + 1) % SLOTS;
            memcpy(elements[slot].key, key, sizeof(key));
            slot_index_insert(&index, slot);
            is_taken[slot] = true;
            slots[number] = slot;
            n++;
        }
        ck_assert_uint_eq(index.n, n);
    }
}
END_TEST

static uint32_t chain_length(uint32_t bucket)
{
    uint32_t n = 0;
    for (uint32_t link = links[bucket]; link != 0; link = links[BUCKETS + 2 * (link - 1)])
        n++;
    return n;
}

/* What collides for one seed, found with the seed in hand, does not for another. */
START_TEST(chosen_keys_do_not_collide_for_another_seed)
{
    struct slot_index index;
    uint32_t state = 1, n = 0;
    uint8_t chosen[100][12];

    index_of_seed(&index, 1);
    for (uint32_t i = 0; i < SLOTS; i++) {
        key_of(next_random(&state), elements[i].key);
        slot_index_insert(&index, i);
    }
    for (uint32_t bucket = 0; bucket < index.n_buckets && n < N_ELEMENTS(chosen); bucket++)
        if (chain_length(bucket) > 1)
            for (uint32_t at = links[bucket]; at != 0 && n < N_ELEMENTS(chosen);
                 at = links[BUCKETS + 2 * (at - 1)])
                memcpy(chosen[n++], elements[at - 1].key, 12);
    ck_assert_uint_gt(n, 50);

    memset(links, 0, sizeof(links));
    index_of_seed(&index, 2);
    for (uint32_t i = 0; i < n; i++) {
        memcpy(elements[i].key, chosen[i], 12);
        slot_index_insert(&index, i);
    }
    for (uint32_t bucket = 0; bucket < index.n_buckets; bucket++)
        ck_assert_uint_lt(chain_length(bucket), 8);
}
END_TEST

START_TEST(a_key_twice_is_our_bug)
{
    struct slot_index index;
    index_of_seed(&index, 1);
    slot_index_insert(&index, 0);
    slot_index_insert(&index, 1);
}
END_TEST

UNIT_MAIN("slot_index", nullptr, nullptr, {
    tcase_add_loop_test(tc, an_index_finds_what_is_in_it_and_nothing_else, 0, 8);
    tcase_add_test(tc, chosen_keys_do_not_collide_for_another_seed);
    tcase_add_test_raise_signal(tc, a_key_twice_is_our_bug, SIGABRT);
})
