/* flow and gzip: the limits that docs/gateway.md states. */
#include "services/gateway/server/flow.h"

#include "common/pure/base/limits.h"
#include "services/gateway/server/gzip.h"
#include "tests/support/unit.h"

static const struct flow_limits limits = {
    .n_requests = 4, .rate = 1000, .n_bytes = UINT64_C(4) * MIB};

START_TEST(small_requests_wait_only_for_a_place)
{
    struct flow flow = {.n_requests = 3};

    ck_assert_uint_eq(flow_due_us(&flow, &limits, FLOW_LARGE, UINT64_C(2) * MIB), 0);
    flow.n_bytes[ACCOUNT_LARGE_BODIES] = MIB / 2;
    ck_assert_uint_eq(flow_due_us(&flow, &limits, FLOW_LARGE, MIB / 2), 0);
    ck_assert_uint_eq(flow_due_us(&flow, &limits, FLOW_LARGE, MIB / 2 + 1), FLOW_NEVER);
    flow.n_bytes[ACCOUNT_LARGE_BODIES] = flow.n_bytes[ACCOUNT_LASTING] = UINT32_MAX;
    flow.n_bytes[ACCOUNT_BULK] = flow.n_bytes[ACCOUNT_PARKED] = UINT32_MAX;
    ck_assert_uint_eq(flow_due_us(&flow, &limits, FLOW_SMALL, 100), 0);
    flow.n_requests++;
    ck_assert_uint_eq(flow_due_us(&flow, &limits, FLOW_SMALL, 100), FLOW_NEVER);
    ck_assert_uint_eq(flow_due_us(&flow, &limits, FLOW_READY, 100), 0);
    ck_assert_uint_eq(flow_due_us(&flow, &limits, FLOW_INPUT, 100), 0);
}
END_TEST

START_TEST(the_rate_holds_and_starves_neither_size)
{
    struct flow flow = {.n_requests = 0};
    uint64_t n_small = 0, n_large = 0;

    for (uint64_t now_us = 10000000; now_us < 30000000; now_us += 700) {
        for (; flow_due_us(&flow, &limits, FLOW_SMALL, 1) <= now_us; n_small++)
            flow_spend(&flow, &limits, 1, now_us);
        for (; flow_due_us(&flow, &limits, FLOW_LARGE, MIB) <= now_us; n_large++) {
            flow_spend(&flow, &limits, 1000, now_us);
            flow.large_turn_us = now_us;
        }
    }
    ck_assert_uint_ge(n_large, 9);
    ck_assert_uint_ge(n_small, 9000);
    ck_assert_uint_le(n_small + 1000 * n_large, 21000);
}
END_TEST

static enum gzip_result inflate_part(size_t size, size_t max)
{
/* Twice the output of `printf abc | gzip -n`. */
#define ABC "\x1f\x8b\x08\0\0\0\0\0\0\x03\x4b\x4c\x4a\x06\0\xc2\x41\x24\x35\x03\0\0\0"
    struct buf plain;

    buf_init(&plain, max);
    const enum gzip_result result = gzip_inflate(span_of(ABC ABC, size), &plain);
    if (result == GZIP_OK)
        ck_assert_str_eq(buf_str(&plain), size == 23 ? "abc" : "abcabc");
    buf_release(&plain);
    return result;
}

START_TEST(only_whole_messages_within_the_limit_are_inflated)
{
    for (size_t size = 0; size <= 47; size++)
        ck_assert_int_eq(inflate_part(size, 6), size == 23 || size == 46 ? GZIP_OK : GZIP_DAMAGED);
    ck_assert_int_eq(inflate_part(46, 5), GZIP_TOO_LARGE);
}
END_TEST

UNIT_MAIN("gateway_flow", nullptr, nullptr, {
    tcase_add_test(tc, small_requests_wait_only_for_a_place);
    tcase_add_test(tc, the_rate_holds_and_starves_neither_size);
    tcase_add_test(tc, only_whole_messages_within_the_limit_are_inflated);
})
