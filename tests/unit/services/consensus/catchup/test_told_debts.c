#include "services/consensus/catchup/told_debts.h"

#include "tests/support/fake_sig.h"
#include "tests/support/unit.h"

static struct told_debts debts;
static struct buf settled;

static void tell(uint32_t peer, uint32_t actor, uint32_t former, uint64_t owed_us)
{
    uint8_t bytes[DEBT_ITEM_BYTES];

    debt_item_encode(&(struct debt_item){fake_key(actor), fake_key(former), owed_us}, bytes);
    ck_assert(told_debts_add(&debts, peer, span_of(bytes, sizeof(bytes))));
}

/* The only debt that stands, with one liar among the peers; 0: none does. */
static uint64_t settle(void)
{
    told_debts_settle(&debts, 1, &settled);
    ck_assert_uint_le(settled.size, DEBT_ITEM_BYTES);
    return settled.size == 0 ? 0 : debt_item_decode(settled.data).owed_us;
}

static void teardown(void)
{
    told_debts_release(&debts);
    buf_release(&settled);
}

static const uint64_t lies[][2] = {{0, 100}, {105, 105}, {UINT64_MAX, 110}};

START_TEST(a_liar_moves_a_debt_only_between_the_honest_figures)
{
    tell(1, 7, 7, 100);
    tell(2, 7, 7, lies[_i][0]);
    tell(3, 7, 7, 110);
    ck_assert_uint_eq(settle(), lies[_i][1]);
}
END_TEST

START_TEST(a_liar_cannot_make_a_debt_by_repeating_it)
{
    tell(2, 7, 7, 500);
    tell(2, 7, 7, 400);
    tell(1, 8, 8, 300);
    ck_assert_uint_eq(settle(), 0);
}
END_TEST

START_TEST(a_liar_cannot_tie_a_debt_to_another_key)
{
    const struct key own = fake_key(7);

    tell(1, 7, 7, 100);
    tell(2, 7, 9, 105);
    tell(3, 7, 7, 110);
    ck_assert_uint_eq(settle(), 100);
    const struct debt_item item = debt_item_decode(settled.data);
    ck_assert(key_eq(&item.former, &own));
}
END_TEST

START_TEST(half_an_item_is_refused)
{
    const uint8_t bytes[DEBT_ITEM_BYTES + 1] = {0};

    ck_assert(!told_debts_add(&debts, 1, span_of(bytes, sizeof(bytes))));
    ck_assert_uint_eq(settle(), 0);
}
END_TEST

START_TEST(of_too_many_debts_the_largest_are_told)
{
    static uint8_t all[2 * TOLD_DEBTS_MAX][DEBT_ITEM_BYTES], told[TOLD_DEBTS_MAX][DEBT_ITEM_BYTES];
    uint32_t n_large = 0;

    for (uint32_t i = 0; i < N_ELEMENTS(all); i++)
        debt_item_encode(&(struct debt_item){.owed_us = i % 4 == 3 ? 1000000 : 1000}, all[i]);
    ck_assert_uint_eq(told_debts_pick(span_of(all, 5 * DEBT_ITEM_BYTES), told[0]),
                      5 * DEBT_ITEM_BYTES);
    ck_assert_uint_eq(told_debts_pick(span_of(all, sizeof(all)), told[0]), sizeof(told));
    for (uint32_t i = 0; i < TOLD_DEBTS_MAX; i++)
        n_large += debt_item_decode(told[i]).owed_us == 1000000;
    ck_assert_uint_eq(n_large, N_ELEMENTS(all) / 4);
}
END_TEST

UNIT_MAIN("told_debts", nullptr, teardown, {
    tcase_add_loop_test(tc, a_liar_moves_a_debt_only_between_the_honest_figures, 0,
                        N_ELEMENTS(lies));
    tcase_add_test(tc, a_liar_cannot_make_a_debt_by_repeating_it);
    tcase_add_test(tc, a_liar_cannot_tie_a_debt_to_another_key);
    tcase_add_test(tc, half_an_item_is_refused);
    tcase_add_test(tc, of_too_many_debts_the_largest_are_told);
})
