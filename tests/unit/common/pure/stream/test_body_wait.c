/* body_wait: the times that services/libapm2/confirm/README.md states for a watch's sender. */
#include "common/pure/stream/body_wait.h"

#include "common/pure/base/limits.h"
#include "tests/support/unit.h"

START_TEST(a_larger_body_may_take_longer)
{
    struct body_wait small = {.is_waiting = false}, large = small;

    ck_assert_uint_eq(body_wait_begin(&small, 4 * KIB, 1000), 1212);
    ck_assert_uint_eq(body_wait_begin(&small, 4 * KIB, 1100), 1212);
    ck_assert_uint_eq(body_wait_begin(&large, MIB, 1000), 1786);
}
END_TEST

/* How many of 100 bodies are waited for, if each takes so long. */
static uint32_t count_awaited(uint64_t delay_ms)
{
    struct body_wait wait = {.is_waiting = false};
    uint32_t n = 0;

    for (uint64_t now_ms = 0;
         n < 100 && now_ms + delay_ms < body_wait_begin(&wait, 4 * KIB, now_ms); n++) {
        body_wait_end(&wait, now_ms + delay_ms);
        now_ms += 1000;
        body_wait_end(&wait, now_ms); /* a small item passes */
    }
    return n;
}

START_TEST(delays_beyond_the_grace_period_add_up)
{
    ck_assert_uint_eq(count_awaited(10), 100);
    ck_assert_uint_eq(count_awaited(60), 4);
    ck_assert_uint_eq(count_awaited(200), 1);
}
END_TEST

UNIT_MAIN("body_wait", nullptr, nullptr, {
    tcase_add_test(tc, a_larger_body_may_take_longer);
    tcase_add_test(tc, delays_beyond_the_grace_period_add_up);
})
