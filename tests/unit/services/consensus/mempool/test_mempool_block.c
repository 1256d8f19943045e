/*
 * mempool and blocks: what a block holds, what it wants, and what is left to propose on
 * each branch.
 */
#include "tests/support/unit.h"

#include "tests/support/mempool_rig.h"

struct pick_row {
    struct mempool_budget budget;
    const char *want;
};

static const struct pick_row by_size[] = {
    {{2, 10000, 99, 1, 99}, "31"},     {{9, 299, 99, 1, 99}, "31"},
    {{9, 300, 99, 1, 99}, "314"},      {{9, 450, 99, 1, 99}, "3142"}, /* 5 fits no such block */
    {{9, 10000, 99, 6, 99}, "314256"}, {{9, 10000, 99, 7, 99}, "31425"},
    {{0, 10000, 99, 1, 99}, ""},
};

START_TEST(picks_by_arrival_within_the_budget)
{
    add_some("3142");
    struct mempool_item large = item_of(5);
    ck_assert_int_eq(add_item(large, 500), MEMPOOL_ADDED);
    struct mempool_item old = item_of(6);
    old.expiry_height = 6;
    ck_assert_int_eq(add_item(old, BODY_BYTES), MEMPOOL_ADDED);

    expect_pick("", &by_size[_i].budget, by_size[_i].want);
    expect_pick("", &plenty, "314256");
}
END_TEST

static const struct pick_row by_cost[] = {
    {{9, 10000, 90, 1, 99}, "12345"},
    {{9, 10000, 89, 1, 99}, "1245"},
    {{9, 10000, 39, 1, 99}, "124"},
};

START_TEST(picks_no_more_work_than_a_block_may_do)
{
    for (uint32_t i = 1; i <= 5; i++) {
        struct mempool_item item = item_of(i);
        item.cost = i == 3 ? 50 : 10;
        ck_assert_int_eq(add_item(item, BODY_BYTES), MEMPOOL_ADDED);
    }
    expect_pick("", &by_cost[_i].budget, by_cost[_i].want);
    ck_assert_uint_eq(mempool_size(pool).cost, 90);
}
END_TEST

START_TEST(what_is_pending_depends_on_the_branch)
{
    add_some("1234");
    ck_assert(mark('A', "1 2"));
    ck_assert(mark('B', "3"));
    ck_assert(mark('X', "1 4"));
    expect_pick("", &plenty, "1234");
    expect_pick("BA", &plenty, "4");
    expect_pick("X", &plenty, "23");
    expect_pick("Q", &plenty, "1234");
    ck_assert_uint_eq(pending_on("BA").oldest_ms, 1004);
    ck_assert_uint_eq(pending_on("X").oldest_ms, 1002);
    ck_assert(mark('C', "4"));
    ck_assert(!pending_on("CBA").any);
    ck_assert(pending_on("CB").any);

    unmark('C');
    ck_assert(pending_on("CBA").any);
    commit('A', "1 2");
    expect_pick("B", &plenty, "4");
    expect_pick("X", &plenty, "3");
    unmark('X');
    unmark('B');
    expect_pick("B", &plenty, "34");
    ck_assert_uint_eq(mempool_size(pool).blocks, 0);
}
END_TEST

START_TEST(a_block_wants_what_is_not_here)
{
    struct hash block = block_of('A'), missing[4], id = id_of(2);
    add_some("1");
    ck_assert(mark('A', "2 1 3"));
    ck_assert(mark('A', "9")); /* marked already: no change */
    ck_assert_uint_eq(mempool_size(pool).wanted, 2);
    ck_assert_uint_eq(mempool_n_missing(pool, &block), 2);
    ck_assert_int_eq(mempool_seen(pool, &id), MEMPOOL_ADDED);
    ck_assert_uint_eq(mempool_missing(pool, &block, missing, 1), 1);
    ck_assert_uint_eq(mempool_missing(pool, &block, missing, 4), 2);
    struct hash third = id_of(3);
    ck_assert(hash_eq(&missing[0], &id) && hash_eq(&missing[1], &third));

    add_some("2");
    ck_assert_uint_eq(mempool_n_missing(pool, &block), 1);
    expect_pick("A", &plenty, "");
    expect_pick("", &plenty, "12");
    unmark('A'); /* nobody wants 3 any more */
    ck_assert_uint_eq(mempool_size(pool).wanted, 0);
    ck_assert_uint_eq(mempool_n_missing(pool, &block), 0);
}
END_TEST

START_TEST(wanted_bundles_pass_the_limits_until_let_go)
{
    add_some("12345678");
    ck_assert_int_eq(add(9), MEMPOOL_BUSY_BUNDLES);
    ck_assert(mark('A', "9"));
    ck_assert_int_eq(add(9), MEMPOOL_ADDED);
    ck_assert_uint_eq(mempool_size(pool).bundles, 9);
    unmark('A');
    ck_assert_uint_eq(mempool_size(pool).bundles, 8);
    struct hash nine = id_of(9);
    ck_assert_ptr_null(mempool_body(pool, &nine));
    expect_pick("", &plenty, "12345678");
}
END_TEST

START_TEST(only_so_many_blocks)
{
    for (uint32_t i = 0; i < MEMPOOL_BLOCKS_MAX; i++)
        ck_assert(mark((char)(1 + i), "1"));
    ck_assert(!mark('~', "1"));
    unmark(1);
    ck_assert(mark('~', "1"));
}
END_TEST

/* What changes the validators needs a block of its own: it waits beside the others. */
START_TEST(a_change_of_validators_is_picked_by_nobody_else)
{
    struct mempool_item change = item_of(2);
    change.is_config = true;
    add_some("1");
    ck_assert_int_eq(add_item(change, BODY_BYTES), MEMPOOL_ADDED);
    add_some("3");
    expect_pick("", &plenty, "13");
    struct mempool_pending pending = pending_on("");
    ck_assert(pending.any && pending.has_config && hash_eq(&pending.config, &change.id));

    /* A block that lists it holds it, and the others may wait alone. */
    ck_assert(mark('A', "2"));
    pending = pending_on("A");
    ck_assert(pending.any && !pending.has_config);
    unmark('A');
    commit('B', "13");
    pending = pending_on("");
    ck_assert(!pending.any && pending.has_config);
}
END_TEST

static const struct pick_row beside_flood[] = {
    {{9, 10000, 40, 1, 99}, "14"},
    {{9, 10000, 60, 1, 99}, "124"},
    {{9, 300, 999, 1, 99}, "124"},
};

/* 1, 2 and 3 are of one actor. */
START_TEST(others_have_their_turn_before_a_flood)
{
    for (uint32_t i = 1; i <= 4; i++) {
        struct mempool_item item = item_of(i);
        item.cost = 20;
        item.actor = key_of(i < 4 ? 1000 : 4);
        ck_assert_int_eq(add_item(item, BODY_BYTES), MEMPOOL_ADDED);
    }
    expect_pick("", &beside_flood[_i].budget, beside_flood[_i].want);
    expect_pick("", &plenty, "1234");
}
END_TEST

/* Six actors could fill two blocks exactly. 7 and 8 are of one actor, and keep their order. */
START_TEST(a_small_bundle_does_not_wait_behind_many_floods)
{
    static const uint32_t costs[] = {2000, 2000, 2000, 2000, 2000, 2000, 500, 5};

    for (uint32_t i = 1; i <= 8; i++) {
        struct mempool_item item = item_of(i);
        item.cost = costs[i - 1];
        item.actor = key_of(i == 8 ? 7 : i);
        item.is_from_peer = true;
        ck_assert_int_eq(add_item(item, 10), MEMPOOL_ADDED);
    }
    const struct mempool_budget budget = {1024, BLOCK_BYTES_MAX, 6000, 1, 99};
    expect_pick("", &budget, "1278");
}
END_TEST

/* A leader's budget may be far below what a block can hold. */
START_TEST(a_bundle_above_the_budget_gets_a_block_when_it_is_the_oldest)
{
    for (uint32_t i = 1; i <= 3; i++) {
        struct mempool_item item = item_of(i);
        item.cost = i == 2 ? 500 : 10;
        item.actor = key_of(1000);
        ck_assert_int_eq(add_item(item, BODY_BYTES), MEMPOOL_ADDED);
    }
    const struct mempool_budget budget = {9, 10000, 100, 1, 99};
    expect_pick("", &budget, "1");
    commit('A', "1");
    expect_pick("", &budget, "2");
}
END_TEST

START_TEST(a_small_bundle_waits_for_only_one_above_the_budget)
{
    const struct mempool_budget budget = {1024, BLOCK_BYTES_MAX, 6000, 1, 99};

    for (uint32_t i = 1; i <= 4; i++) {
        if (i == 4)
            expect_pick("", &budget, "1");
        struct mempool_item item = item_of(i);
        item.cost = i < 4 ? 9000 : 20;
        item.actor = key_of(i < 4 ? 1000 : 4);
        ck_assert_int_eq(add_item(item, BODY_BYTES), MEMPOOL_ADDED);
    }
    commit('A', "1");
    expect_pick("", &budget, "4");
    expect_pick("", &budget, "2");
}
END_TEST

/* ---- PROPOSE 6 ---- */

/* Bundle 1 is large. 2 and the renewal 3 are of its key, and 4 is of another. */
static void add_behind_a_large_one(void)
{
    for (uint32_t i = 1; i <= 4; i++) {
        struct mempool_item item = item_of(i);
        item.actor = key_of(i < 4 ? 1 : 4);
        item.is_spreading = i == 1;
        item.is_renewal = i == 3;
        ck_assert_int_eq(add_item(item, BODY_BYTES), MEMPOOL_ADDED);
    }
}

START_TEST(a_large_bundle_and_its_key_wait_for_a_quorum_of_holders)
{
    const struct hash large = id_of(1);

    add_behind_a_large_one();
    mempool_note_holder(pool, &large, 1);
    mempool_note_holder(pool, &large, 5); /* no validator */
    mempool_release(pool, 0xe, 2, 5000);
    expect_pick("", &plenty, "3 4");
    mark('A', "3 4");
    ck_assert(!pending_on("A").any);
    mempool_note_holder(pool, &large, 2);
    mempool_release(pool, 0xe, 2, 6000);
    expect_pick("A", &plenty, "1 2");
    ck_assert_uint_eq(pending_on("A").oldest_ms, 6000);
    mark('B', "1");
    ck_assert_uint_eq(pending_on("BA").oldest_ms, 6000);
}
END_TEST

START_TEST(a_bundle_that_has_overtaken_the_large_one_somewhere_does_not_wait)
{
    const struct hash large = id_of(1), later = id_of(2);

    add_behind_a_large_one();
    mempool_note_holder(pool, &large, 1);
    mempool_note_holder(pool, &later, 1);
    mempool_release(pool, 0xe, 2, 5000);
    expect_pick("", &plenty, "3 4");
    mempool_note_holder(pool, &later, 2);
    mempool_release(pool, 0xe, 2, 6000);
    expect_pick("", &plenty, "2 3 4");
}
END_TEST

START_TEST(a_key_goes_on_when_its_large_bundle_is_gone)
{
    add_behind_a_large_one();
    mempool_release(pool, 0xe, 2, 5000);
    commit('A', "1");
    mempool_release(pool, 0xe, 2, 6000);
    expect_pick("", &plenty, "2 3 4");
}
END_TEST

UNIT_MAIN("mempool_block", mempool_fixture, mempool_cleanup, {
    tcase_add_test(tc, a_small_bundle_waits_for_only_one_above_the_budget);
    tcase_add_test(tc, a_change_of_validators_is_picked_by_nobody_else);
    tcase_add_loop_test(tc, picks_by_arrival_within_the_budget, 0, N_ELEMENTS(by_size));
    tcase_add_loop_test(tc, others_have_their_turn_before_a_flood, 0, N_ELEMENTS(beside_flood));
    tcase_add_test(tc, a_small_bundle_does_not_wait_behind_many_floods);
    tcase_add_test(tc, a_bundle_above_the_budget_gets_a_block_when_it_is_the_oldest);
    tcase_add_loop_test(tc, picks_no_more_work_than_a_block_may_do, 0, N_ELEMENTS(by_cost));
    tcase_add_test(tc, what_is_pending_depends_on_the_branch);
    tcase_add_test(tc, a_block_wants_what_is_not_here);
    tcase_add_test(tc, wanted_bundles_pass_the_limits_until_let_go);
    tcase_add_test(tc, only_so_many_blocks);
    tcase_add_test(tc, a_large_bundle_and_its_key_wait_for_a_quorum_of_holders);
    tcase_add_test(tc, a_bundle_that_has_overtaken_the_large_one_somewhere_does_not_wait);
    tcase_add_test(tc, a_key_goes_on_when_its_large_bundle_is_gone);
})
