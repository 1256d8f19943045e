#include "common/platform/os/hash_table.h"

#include "tests/sim/world/rng.h"
#include "tests/support/unit.h"

constexpr unsigned N = 500;
constexpr unsigned N_KEYS = 150;

static struct item {
    bool is_in;
    struct hash_link link;
} items[N];

START_TEST(numbers_are_found_while_the_map_grows)
{
    struct hash_table map = {.n = 0};
    struct hash_link entries[N];

    ck_assert_ptr_null(hash_table_find(&map, 0));
    for (uint32_t i = 0; i < N; i++) {
        entries[i].key = (uint64_t)i << (i % 3 * 20) | (uint64_t)(i % 3) << 60;
        hash_table_add(&map, &entries[i]);
    }
    for (uint32_t i = 0; i < N; i += 2)
        hash_table_remove(&map, &entries[i]);
    for (uint32_t i = 0; i < N; i++)
        ck_assert_ptr_eq(hash_table_find(&map, entries[i].key), i % 2 ? &entries[i] : nullptr);
    hash_table_release(&map, nullptr);
}
END_TEST

/* Are just the items with this key returned, and each once? */
static bool finds_all(const struct hash_table *table, uint64_t key)
{
    uint32_t n_found[N] = {0};

    for (struct hash_link *at = hash_table_find(table, key); at != nullptr;
         at = hash_table_next(at))
        n_found[OWNER_OF(at, struct item, link) - items]++;
    for (uint32_t i = 0; i < N; i++)
        if (n_found[i] != (items[i].is_in && items[i].link.key == key))
            return false;
    return true;
}

static void release(struct hash_link *link)
{
    struct item *item = OWNER_OF(link, struct item, link);

    ck_assert(item->is_in);
    *item = (struct item){.is_in = false}; /* as if it were freed */
}

START_TEST(links_with_equal_keys_are_those_of_a_plain_search)
{
    struct hash_table table = {.n = 0};
    uint64_t keys[N_KEYS];
    struct rng rng = {1};

    for (uint32_t i = 0; i < N_KEYS; i++)
        keys[i] = rng_next(&rng);
    for (uint32_t step = 1; step <= 10000; step++) {
        struct item *item = &items[rng_below(&rng, N)];
        item->is_in = !item->is_in;
        if (item->is_in) {
            item->link.key = keys[rng_below(&rng, N_KEYS)];
            hash_table_add(&table, &item->link);
        } else {
            hash_table_remove(&table, &item->link);
        }
        ck_assert(finds_all(&table, item->link.key) && finds_all(&table, keys[step % N_KEYS]));
        ck_assert_uint_le(table.n, table.n_buckets);
        if (step % 2500 != 0)
            continue;
        hash_table_release(&table, release);
        for (uint32_t i = 0; i < N; i++)
            ck_assert(!items[i].is_in);
    }
}
END_TEST

UNIT_MAIN("hash_table", nullptr, nullptr, {
    tcase_add_test(tc, numbers_are_found_while_the_map_grows);
    tcase_add_test(tc, links_with_equal_keys_are_those_of_a_plain_search);
})
