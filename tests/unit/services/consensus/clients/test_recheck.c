#include "services/consensus/clients/recheck.h"

#include "tests/support/unit.h"

static struct recheck recheck;

static void tear_down(void)
{
    recheck_release(&recheck);
}

static bool hold(uint8_t connection, uint64_t now_ms)
{
    struct held_request request = {
        .origin = {{connection}}, .frame = body_new(span_of("x", 1)), .since_ms = now_ms};

    return recheck_hold(&recheck, &request);
}

/* CURRENCY_UNCHECKED: none is due. */
static enum currency take(uint64_t done, uint64_t now_ms)
{
    struct held_request request;

    if (!recheck_take(&recheck, done, now_ms, &request))
        return CURRENCY_UNCHECKED;
    body_unref(&request.frame);
    return request.client.currency;
}

START_TEST(requests_share_a_later_round)
{
    ck_assert(hold(1, 1000) && hold(2, 1000) && recheck_needs_round(&recheck, 1000));
    recheck_join(&recheck, 7, 1000);
    ck_assert(hold(3, 1001) && !recheck_needs_round(&recheck, 1001));
    ck_assert_uint_eq(recheck_deadline_ms(&recheck, 6), 1000 + RECHECK_PACE_MS);
    ck_assert_int_eq(take(6, 1002), CURRENCY_UNCHECKED);
    ck_assert_int_eq(take(7, 1002), CURRENCY_CONFIRMED);
    ck_assert_int_eq(take(7, 1002), CURRENCY_CONFIRMED);
    ck_assert_int_eq(take(7, 1002), CURRENCY_UNCHECKED);
    ck_assert_int_eq(take(7, 1001 + RECHECK_PATIENCE_MS), CURRENCY_UNKNOWN);
    ck_assert_uint_eq(recheck_deadline_ms(&recheck, 7), UINT64_MAX);
}
END_TEST

START_TEST(one_connection_leaves_room_for_others)
{
    while (hold(1, 1000))
        continue;
    ck_assert_uint_eq(recheck.n, RECHECK_REQUESTS_MAX / 2);
    ck_assert(hold(2, 1000));
}
END_TEST

UNIT_MAIN("recheck", nullptr, tear_down, {
    tcase_add_test(tc, requests_share_a_later_round);
    tcase_add_test(tc, one_connection_leaves_room_for_others);
})
