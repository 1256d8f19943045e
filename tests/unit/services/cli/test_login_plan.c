/* The times of a login, as docs/login.md and docs/reference/oidc.md state them. */
#include "services/cli/ops/login/login_plan.h"
#include "tests/support/unit.h"

START_TEST(only_a_passing_fault_is_repeated_and_only_in_time)
{
    for (unsigned status = 100; status < 600; status++)
        ck_assert(login_status_is_passing(status) ==
                  (status == 408 || status == 429 || status / 100 == 5));
    ck_assert(login_may_retry(1000, 3000) && !login_may_retry(1001, 3000));
    ck_assert_uint_eq(login_patience_ms(30000, 29000), 10000);
    ck_assert_uint_eq(login_patience_ms(6000, 6000), 3000);
    ck_assert_uint_eq(login_patience_ms(30000, 700), 700);
    ck_assert_uint_eq(login_patience_ms(30000, 0), 1); /* 0 would mean no timeout */
}
END_TEST

static const struct {
    uint64_t life_max_ms, ttl_ms;
    bool wraps;
    struct login_span span;
} spans[] = {
    {0, 0, true, {false, 0, 0}},     {0, 11, true, {false, 11, 0}},  {50, 0, true, {false, 0, 50}},
    {50, 0, false, {false, 0, 0}},   {50, 10, true, {false, 10, 0}}, {50, 11, true, {false, 0, 11}},
    {50, 11, false, {false, 11, 0}}, {50, 50, true, {false, 0, 50}}, {50, 51, true, {true, 0, 0}},
    {10, 0, true, {false, 0, 0}},
};

START_TEST(a_login_is_extended_within_both_bounds)
{
    const struct login_span span = login_plan_span((struct login_offer){10, spans[_i].life_max_ms},
                                                   spans[_i].ttl_ms, spans[_i].wraps);

    ck_assert(span.is_too_long == spans[_i].span.is_too_long);
    ck_assert_uint_eq(span.first_ms, spans[_i].span.first_ms);
    ck_assert_uint_eq(span.life_ms, spans[_i].span.life_ms);
}
END_TEST

static const struct {
    struct login_progress progress;
    struct login_move move;
} moves[] = {
    {{101000, 0, false}, {false, 98000}},     {{101000, 101000, false}, {false, 98000}},
    {{101000, 101001, false}, {true, 50000}}, {{101000, 900000, true}, {true, 15000}},
    {{9000, 900000, true}, {true, 2000}},     {{1500, 900000, false}, {true, 250}},
    {{1499, 900000, true}, {false, 0}},       {{1, 900000, false}, {false, 0}},
};

START_TEST(it_is_extended_at_half_time_and_sooner_after_a_failure)
{
    const struct login_move move = login_plan_next(&moves[_i].progress, 1000);

    ck_assert(move.extends == moves[_i].move.extends);
    ck_assert_uint_eq(move.pause_ms, moves[_i].move.pause_ms);
}
END_TEST

UNIT_MAIN("login_plan", nullptr, nullptr, {
    tcase_add_test(tc, only_a_passing_fault_is_repeated_and_only_in_time);
    tcase_add_loop_test(tc, a_login_is_extended_within_both_bounds, 0, N_ELEMENTS(spans));
    tcase_add_loop_test(tc, it_is_extended_at_half_time_and_sooner_after_a_failure, 0,
                        N_ELEMENTS(moves));
})
