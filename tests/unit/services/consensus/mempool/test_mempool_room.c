/*
 * Room in the mempools of four validators: what one of them takes from a client, all others take.
 */
#include "tests/support/unit.h"

#include "tests/support/mempool_rig.h"

constexpr unsigned N_NODES = 4;
constexpr unsigned SMALL_BYTES = 20;
/* From this number on. Each other key is a tenant of its own. */
constexpr unsigned KEYS_OF_ONE_TENANT = 5000;

static const struct mempool_limits limits = {
    .bundles_max = 256,
    .bytes_max = 16000,
    .client_bundles_max = 128,
    .client_bytes_max = 8000,
    .part_bundles_max = 56,
    .part_bytes_max = 3500,
    .actor_bundles_max = 64,
    .actor_bytes_max = 2000,
    .small_bytes_max = SMALL_BYTES,
    .expiry_heights_max = BUNDLE_EXPIRY_HEIGHTS_MAX,
};

static struct mempool *pools[N_NODES];

static void fixture(void)
{
    debts = debts_init(calloc(1, debts_size()), &(struct slot_seed){{42}}, LEDGER_BYTES_PER_HOUR);
    for (uint32_t i = 0; i < N_NODES; i++)
        pools[i] = mempool_new(&limits, debts, &(struct slot_seed){{42}});
}

static void cleanup(void)
{
    for (uint32_t i = 0; i < N_NODES; i++)
        mempool_destroy(&pools[i]);
    free(debts);
}

static enum mempool_verdict submit(uint32_t node, uint32_t number, uint32_t actor, uint32_t size)
{
    struct mempool_item item = item_of(number);

    item.actor = key_of(actor);
    item.tenant = actor < KEYS_OF_ONE_TENANT ? actor : KEYS_OF_ONE_TENANT;
    pool = pools[node];
    return add_item(item, size);
}

static enum mempool_verdict pass_on(uint32_t from, uint32_t to, uint32_t number)
{
    struct mempool_item item = item_of(number);

    ck_assert(mempool_look(pools[from], &item.id, &item));
    item.origin = key_of(9000 + from);
    item.is_from_peer = true;
    return mempool_add(pools[to], &item);
}

static void expect_taken_by_all(uint32_t from, uint32_t number)
{
    for (uint32_t to = 0; to < N_NODES; to++)
        if (to != from)
            ck_assert_int_eq(pass_on(from, to, number), MEMPOOL_ADDED);
}

static const struct flood {
    uint32_t n_actors;
    uint32_t size;
} floods[] = {{1, 100}, {1, 21}, {3, 400}, {200, 100}, {200, 21}};

/* All four are filled before any of them hears of the others. */
START_TEST(a_flood_on_all_nodes_fits_everywhere)
{
    const struct flood *flood = &floods[_i];
    bool is_taken[800];

    for (uint32_t i = 0; i < N_ELEMENTS(is_taken); i++)
        is_taken[i] =
            submit(i % N_NODES, i, i / N_NODES % flood->n_actors, flood->size) == MEMPOOL_ADDED;
    ck_assert(is_taken[0] && !is_taken[N_ELEMENTS(is_taken) - 1]);
    for (uint32_t i = 0; i < N_ELEMENTS(is_taken); i++)
        if (is_taken[i])
            expect_taken_by_all(i % N_NODES, i);

    ck_assert_int_eq(submit(0, 1000, 1000, SMALL_BYTES), MEMPOOL_ADDED);
    expect_taken_by_all(0, 1000);
}
END_TEST

START_TEST(a_full_part_takes_one_small_bundle_of_an_actor)
{
    for (uint32_t i = 0; i < 7; i++)
        ck_assert_int_eq(submit(0, i, i, 500), MEMPOOL_ADDED);
    ck_assert_int_eq(submit(0, 10, 10, SMALL_BYTES + 1), MEMPOOL_BUSY_CLIENTS);
    ck_assert_int_eq(submit(0, 11, 10, SMALL_BYTES), MEMPOOL_ADDED);
    ck_assert_int_eq(submit(0, 12, 10, SMALL_BYTES), MEMPOOL_BUSY_CLIENTS);
    commit('A', "0");
    ck_assert_int_eq(submit(0, 13, 13, 400), MEMPOOL_ADDED);
}
END_TEST

START_TEST(a_validator_fills_only_its_own_part)
{
    struct mempool_item item;

    pool = pools[0];
    for (uint32_t i = 0; i <= 7; i++) {
        item = item_of(i);
        item.origin = key_of(9001);
        item.is_from_peer = true;
        ck_assert_int_eq(add_item(item, 500), i < 7 ? MEMPOOL_ADDED : MEMPOOL_BUSY_ORIGIN);
    }
    item.origin = key_of(9002);
    ck_assert_int_eq(add_item(item, 500), MEMPOOL_ADDED);
    ck_assert_int_eq(submit(0, 10, 10, 2000), MEMPOOL_ADDED);
}
END_TEST

START_TEST(a_renewal_passes_the_backlog_of_its_own_key)
{
    const struct mempool_budget budget = {
        .bundles_max = 16, .bytes_max = 16000, .cost_max = 1000000, .height = 1};
    struct mempool_item renewal = item_of(999);
    struct hash ids[16];
    uint32_t n = 0, n_found = 0;

    while (submit(0, n, 1, 21) == MEMPOOL_ADDED)
        expect_taken_by_all(0, n++);
    ck_assert_uint_gt(n, N_ELEMENTS(ids));
    renewal.actor = key_of(1);
    renewal.tenant = 1;
    renewal.is_renewal = true;
    ck_assert_int_eq(add_item(renewal, 21), MEMPOOL_ADDED);
    expect_taken_by_all(0, 999);
    n = mempool_pick(pools[1], &(struct mempool_chain){.n = 0}, &budget, nullptr, ids);
    for (uint32_t i = 0; i < n; i++)
        n_found += hash_eq(&ids[i], &renewal.id);
    ck_assert_uint_eq(n_found, 1);
}
END_TEST

START_TEST(many_keys_of_one_tenant_leave_room_for_another)
{
    const uint32_t size = _i == 0 ? SMALL_BYTES : 100;
    enum mempool_verdict verdict = MEMPOOL_ADDED;

    for (uint32_t i = 0; verdict == MEMPOOL_ADDED; i++)
        verdict = submit(0, i, KEYS_OF_ONE_TENANT + i, size);
    ck_assert_int_eq(verdict, MEMPOOL_BUSY_TENANT);
    ck_assert_int_eq(submit(0, 1000, 1, (uint32_t)limits.part_bytes_max / 8), MEMPOOL_ADDED);
}
END_TEST

START_TEST(busy_keys_leave_room_for_a_quiet_key_of_their_tenant)
{
    for (uint32_t i = 0; i < 200; i++)
        (void)submit(0, i, KEYS_OF_ONE_TENANT + i % 10, 100);
    ck_assert_int_eq(submit(0, 1000, KEYS_OF_ONE_TENANT + 10, 400), MEMPOOL_ADDED);
}
END_TEST

UNIT_MAIN("mempool_room", fixture, cleanup, {
    tcase_add_test(tc, a_renewal_passes_the_backlog_of_its_own_key);
    tcase_add_loop_test(tc, a_flood_on_all_nodes_fits_everywhere, 0, N_ELEMENTS(floods));
    tcase_add_test(tc, a_full_part_takes_one_small_bundle_of_an_actor);
    tcase_add_test(tc, a_validator_fills_only_its_own_part);
    tcase_add_loop_test(tc, many_keys_of_one_tenant_leave_room_for_another, 0, 2);
    tcase_add_test(tc, busy_keys_leave_room_for_a_quiet_key_of_their_tenant);
})
