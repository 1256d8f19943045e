/*
 * Turns across blocks. Senders keep a number of bundles under way, and a leader makes one block
 * after another. The expected shares and waits are those of docs/reference/worst-cases.md.
 */
#include "tests/support/unit.h"

#include "tests/support/mempool_rig.h"

constexpr unsigned BLOCK_COST = 60000;
constexpr unsigned SENDERS_MAX = 64;
constexpr unsigned TENANTS_MAX = 8;

struct sender {
    uint32_t tenant, cost, bytes, window;
    bool renews, rotates;
    uint32_t n_sent, n_ordered, waited, longest_wait;
};

static struct sender senders[SENDERS_MAX];
static uint32_t n_senders;
static struct mempool_budget budget = {64, MIB, BLOCK_COST, 1, UINT32_MAX};

static void fixture(void)
{
    const struct mempool_limits limits = mempool_limits_default();

    debts = debts_init(calloc(1, debts_size()), &(struct slot_seed){{42}}, LEDGER_BYTES_PER_HOUR);
    pool = mempool_new(&limits, debts, &(struct slot_seed){{42}});
}

static struct sender *add_sender(uint32_t tenant, uint32_t cost, uint32_t window)
{
    senders[n_senders] = (struct sender){tenant, cost, BODY_BYTES, .window = window};
    return &senders[n_senders++];
}

static void fill_window(struct sender *sender)
{
    const uint32_t index = (uint32_t)(sender - senders);

    for (; sender->n_sent < sender->n_ordered + sender->window; sender->n_sent++) {
        struct mempool_item item = item_of(sender->n_sent * SENDERS_MAX + index);
        item.actor = sender->rotates ? item.actor : key_of(index);
        item.tenant = sender->tenant;
        item.cost = sender->cost;
        item.is_renewal = sender->renews;
        item.is_from_peer = true;
        if (add_item(item, sender->bytes) != MEMPOOL_ADDED)
            ck_abort_msg("a bundle is refused");
    }
}

static void order_block(void)
{
    struct hash ids[64], block = block_of('A');
    const uint32_t n = mempool_pick(pool, &(struct mempool_chain){.n = 0}, &budget, nullptr, ids);
    uint64_t cost = 0, bytes = 0;

    for (uint32_t i = 0, number; i < n; i++) {
        memcpy(&number, ids[i].b, sizeof(number));
        struct sender *sender = &senders[number % SENDERS_MAX];
        if (number / SENDERS_MAX != sender->n_ordered++)
            ck_abort_msg("a key's bundles have changed their order");
        sender->waited = 0;
        cost += sender->cost;
        bytes += sender->bytes;
    }
    ck_assert(n == 1 || (n > 1 && cost <= budget.cost_max && bytes <= budget.bytes_max));
    mempool_commit(pool, &block, ids, n);
    mempool_forget(pool, ids, n);
}

static void run_blocks(uint32_t n)
{
    for (; n > 0; n--) {
        for (struct sender *sender = senders; sender < senders + n_senders; sender++) {
            fill_window(sender);
            if (sender->window > 0 && ++sender->waited > sender->longest_wait)
                sender->longest_wait = sender->waited;
        }
        order_block();
    }
}

static double work_of(const struct sender *sender)
{
    return (double)sender->n_ordered * sender->cost;
}

static double work_of_tenant(uint32_t tenant)
{
    double work = 0;

    for (const struct sender *sender = senders; sender < senders + n_senders; sender++)
        work += sender->tenant == tenant ? work_of(sender) : 0;
    return work;
}

static const uint32_t flood_costs[] = {1000, 20000, 45000, BLOCK_COST_MAX};

START_TEST(neither_keys_nor_queues_nor_sizes_buy_a_larger_share)
{
    add_sender(0, 5000, 30);
    add_sender(1, flood_costs[_i], 2000);
    for (uint32_t i = 0; i < 40; i++)
        add_sender(2, flood_costs[_i], 3);
    for (uint32_t i = 0; i < 3; i++)
        add_sender(3, flood_costs[i], 100u << i);
    run_blocks(400);
    for (uint32_t tenant = 1; tenant < 4; tenant++)
        ck_assert_double_eq_tol(work_of_tenant(tenant) / work_of_tenant(0), 1, 0.05);
    for (uint32_t i = n_senders - 3; i < n_senders; i++)
        ck_assert_double_eq_tol(3 * work_of(&senders[i]) / work_of_tenant(3), 1, 0.05);
}
END_TEST

START_TEST(bytes_and_places_count_like_cost)
{
    add_sender(0, BLOCK_COST / 64, 100);
    add_sender(1, 1, 100)->bytes = MIB / 32;
    add_sender(2, 1, 100);
    run_blocks(100);
    ck_assert_double_eq_tol(2.0 * senders[1].n_ordered / senders[0].n_ordered, 1, 0.02);
    ck_assert_double_eq_tol(1.0 * senders[2].n_ordered / senders[0].n_ordered, 1, 0.02);
}
END_TEST

/* The late sender is a tenant of its own, or another key of the same tenant. */
START_TEST(an_idle_time_is_neither_saved_up_nor_held_against_others)
{
    const struct sender *early = add_sender(0, 6000, 50);
    struct sender *late = add_sender((uint32_t)_i, 6000, 1);

    run_blocks(100);
    const double lead = work_of(early) - work_of(late);
    late->window = 50;
    run_blocks(10);
    ck_assert_double_eq_tol(work_of(early) - work_of(late), lead, 3 * 6000);
}
END_TEST

START_TEST(a_larger_write_passes_a_queue_of_costly_bundles)
{
    for (uint32_t i = 0; i < 20; i++)
        add_sender(0, flood_costs[_i % 4], 200);
    run_blocks(30);
    struct sender *writer = add_sender(1, 400, 1);
    writer->bytes = _i < 4 ? 100000 : 3 * MIB / 2;
    run_blocks(40);
    ck_assert_uint_le(writer->longest_wait, _i < 4 ? 2 : 4);
}
END_TEST

START_TEST(renewals_and_small_writes_wait_for_only_one_large_block)
{
    for (uint32_t tenant = 0; tenant < 6; tenant++)
        add_sender(tenant, BLOCK_COST_MAX, 20);
    struct sender *renewer = add_sender(0, 10, 1), *writer = add_sender(6, 10, 1);
    renewer->renews = true;
    run_blocks(120);
    ck_assert_uint_le(renewer->longest_wait, 2);
    ck_assert_uint_le(writer->longest_wait, 2);
    ck_assert_uint_ge(senders[0].n_ordered, 9);
}
END_TEST

START_TEST(the_oldest_bundle_goes_before_followers_suspect_censorship)
{
    const struct sender *oldest = add_sender(0, BLOCK_COST_MAX, 1);

    for (uint32_t tenant = 1; tenant < SENDERS_MAX; tenant++)
        add_sender(tenant, 2000, 1);
    budget.patience = 10;
    run_blocks(11);
    ck_assert_uint_eq(oldest->n_ordered, 0);
    run_blocks(1);
    ck_assert_uint_eq(oldest->n_ordered, 1);
}
END_TEST

START_TEST(overdue_bundles_do_not_delay_the_other_keys_of_their_tenant)
{
    add_sender(0, BLOCK_COST_MAX, 400);
    for (uint32_t tenant = 1; tenant < 4; tenant++)
        add_sender(tenant, 20000, 10);
    budget.patience = 1;
    run_blocks(600);
    const struct sender *other = add_sender(0, 10, 1);
    budget.patience = UINT32_MAX;
    run_blocks(30);
    ck_assert_uint_gt(other->n_ordered, 0);
}
END_TEST

static bool drops_all_but_the_last(void *last, const struct hash *id)
{
    return !hash_eq(id, last) && mempool_drop(pool, id);
}

START_TEST(useless_bundles_make_way_for_those_behind_them)
{
    struct hash ids[64], last = id_of(9 * SENDERS_MAX);
    const struct mempool_filter filter = {drops_all_but_the_last, &last};

    fill_window(add_sender(0, BLOCK_COST_MAX, 10));
    ck_assert_uint_eq(mempool_pick(pool, &(struct mempool_chain){.n = 0}, &budget, &filter, ids),
                      1);
    ck_assert(hash_eq(ids, &last));
}
END_TEST

static uint32_t draw_below(uint64_t *state, uint32_t n)
{
    *state = *state * UINT64_C(6364136223846793005) + 1;
    return (uint32_t)(*state >> 33) % n;
}

START_TEST(random_senders_wait_within_the_bound)
{
    uint64_t state = (uint64_t)_i;
    const uint32_t n_tenants = 1 + draw_below(&state, TENANTS_MAX), size = _i % 2 == 0 ? 1 : 4;
    uint32_t n_keys[TENANTS_MAX] = {0};

    for (uint32_t i = 0, n = n_tenants + draw_below(&state, 40); i < n; i++) {
        const uint32_t tenant = i < n_tenants ? i : draw_below(&state, 1 + n_tenants / 3);
        const uint32_t cost = draw_below(&state, size * BLOCK_COST);
        struct sender *sender = add_sender(tenant, cost >> draw_below(&state, 4) * 2, 1);
        sender->window <<= draw_below(&state, 3) * 3;
        sender->rotates = sender->window == 1 && i % 2 == 0;
        n_keys[tenant]++;
    }
    budget.patience = _i % 3 == 0 ? 3 : UINT32_MAX;
    run_blocks(400);
    for (const struct sender *sender = senders; sender < senders + n_senders; sender++)
        ck_assert_uint_le(sender->longest_wait, 10 * n_tenants * n_keys[sender->tenant] * size);
}
END_TEST

UNIT_MAIN("mempool_turns", fixture, mempool_cleanup, {
    tcase_add_loop_test(tc, neither_keys_nor_queues_nor_sizes_buy_a_larger_share, 0, 4);
    tcase_add_test(tc, bytes_and_places_count_like_cost);
    tcase_add_loop_test(tc, an_idle_time_is_neither_saved_up_nor_held_against_others, 0, 2);
    tcase_add_loop_test(tc, a_larger_write_passes_a_queue_of_costly_bundles, 0, 8);
    tcase_add_test(tc, renewals_and_small_writes_wait_for_only_one_large_block);
    tcase_add_test(tc, the_oldest_bundle_goes_before_followers_suspect_censorship);
    tcase_add_test(tc, overdue_bundles_do_not_delay_the_other_keys_of_their_tenant);
    tcase_add_test(tc, useless_bundles_make_way_for_those_behind_them);
    tcase_add_loop_test(tc, random_senders_wait_within_the_bound, 0, 30);
})
