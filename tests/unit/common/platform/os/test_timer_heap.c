#include "common/platform/os/timer_heap.h"

#include "common/platform/os/clock.h"
#include "tests/sim/world/rng.h"
#include "tests/support/unit.h"

constexpr unsigned N = 500;

START_TEST(alarms_ring_by_time_and_then_in_the_order_of_setting)
{
    struct timer_heap timers = {.n = 0};
    struct heap_timer alarms[N] = {{0}};
    const struct heap_timer *last = nullptr;
    uint32_t n_rung = 0;

    for (uint32_t i = 0; i < N; i++)
        timer_heap_set(&timers, &alarms[i], 1000 - i);
    for (uint32_t i = 0; i < N; i++)
        timer_heap_set(&timers, &alarms[i], i % 5 == 0 ? CLOCK_NEVER : 1 + i * 7919 % 13);
    ck_assert_ptr_null(timer_heap_take(&timers, 0));
    for (struct heap_timer *alarm; (alarm = timer_heap_take(&timers, 13)) != nullptr;
         last = alarm, n_rung++)
        ck_assert(last == nullptr || last->at_ms < alarm->at_ms ||
                  (last->at_ms == alarm->at_ms && last < alarm));
    ck_assert_uint_eq(n_rung, N - N / 5);
    ck_assert_uint_eq(timer_heap_next_ms(&timers), CLOCK_NEVER);
    timer_heap_release(&timers);
}
END_TEST

START_TEST(advancing_never_puts_off)
{
    struct timer_heap timers = {.n = 0};
    struct heap_timer alarm = {0};

    timer_heap_advance(&timers, &alarm, 50);
    timer_heap_advance(&timers, &alarm, 70);
    timer_heap_advance(&timers, &alarm, CLOCK_NEVER);
    ck_assert_uint_eq(timer_heap_next_ms(&timers), 50);
    timer_heap_advance(&timers, &alarm, 20);
    ck_assert_ptr_eq(timer_heap_take(&timers, 20), &alarm);
    timer_heap_release(&timers);
}
END_TEST

/* The model is an array of times, each with the step in which it was set. */
START_TEST(the_first_timer_is_that_of_a_plain_search)
{
    struct timer_heap timers = {.n = 0};
    struct heap_timer alarms[N] = {{0}};
    uint64_t at_ms[N], set_in[N] = {0};
    struct rng rng = {1};

    for (uint32_t i = 0; i < N; i++)
        at_ms[i] = CLOCK_NEVER;
    for (uint32_t step = 0; step < 10000; step++) {
        uint64_t first = rng_below(&rng, N);
        at_ms[first] = rng_chance(&rng, 200) ? CLOCK_NEVER : rng_below(&rng, 40);
        set_in[first] = step;
        timer_heap_set(&timers, &alarms[first], at_ms[first]);
        for (uint32_t i = 0; i < N; i++)
            if (at_ms[i] < at_ms[first] || (at_ms[i] == at_ms[first] && set_in[i] < set_in[first]))
                first = i;
        ck_assert_uint_eq(timer_heap_next_ms(&timers), at_ms[first]);
        const uint64_t now_ms = rng_below(&rng, 15);
        const bool is_due = at_ms[first] <= now_ms;
        ck_assert_ptr_eq(timer_heap_take(&timers, now_ms), is_due ? &alarms[first] : nullptr);
        at_ms[first] = is_due ? CLOCK_NEVER : at_ms[first];
    }
    timer_heap_release(&timers);
}
END_TEST

UNIT_MAIN("timer_heap", nullptr, nullptr, {
    tcase_add_test(tc, alarms_ring_by_time_and_then_in_the_order_of_setting);
    tcase_add_test(tc, advancing_never_puts_off);
    tcase_add_test(tc, the_first_timer_is_that_of_a_plain_search);
})
