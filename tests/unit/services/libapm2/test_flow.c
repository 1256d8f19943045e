/* Round trips, backoff, the window, and failover on slow networks. */
#include "common/pure/base/ids.h"
#include "services/libapm2/engine/retry.h"
#include "services/libapm2/engine/window.h"
#include "tests/support/unit.h"

constexpr unsigned NOW = 100000;

START_TEST(the_allowance_follows_the_network)
{
    struct round_trip trip = {.is_known = false};

    ck_assert_uint_eq(round_trip_allowance_ms(&trip), 0);
    round_trip_add(&trip, 1);
    round_trip_add(&trip, 60000); /* an outage */
    ck_assert_uint_eq(round_trip_allowance_ms(&trip), 2);
    round_trip_add(&trip, 1500);
    ck_assert_uint_gt(round_trip_allowance_ms(&trip), 1500);
    for (uint32_t i = 0; i < 40; i++)
        round_trip_add(&trip, 1500);
    ck_assert_uint_eq((round_trip_allowance_ms(&trip) + 50) / 100, 30);
    for (uint32_t i = 0; i < 6; i++)
        round_trip_add(&trip, 1);
    ck_assert_uint_lt(round_trip_allowance_ms(&trip), 100);
}
END_TEST

START_TEST(pauses_grow_and_differ)
{
    uint64_t least_ms = UINT64_MAX, most_ms = 0;

    for (uint32_t i = 0; i < 2000; i++) {
        uint64_t pause_ms = backoff_ms(10, 2, 1000);
        least_ms = min_u64(least_ms, pause_ms);
        most_ms = max_u64(most_ms, pause_ms);
    }
    ck_assert_uint_eq(least_ms, 20);
    ck_assert_uint_eq(most_ms, 40);
}
END_TEST

START_TEST(a_distant_node_gets_time_and_a_dead_one_is_passed_over)
{
    const bool none[4] = {false};
    struct failover_nodes nodes = {4, 0, none, none, .down = 2, .allowance_ms = 3000};
    struct failover failover = {.heard_ms = NOW, .owes = true};
    uint32_t node = 0;

    ck_assert(!failover_judge(&failover, &nodes, NOW + 4499, &node));
    ck_assert(failover_judge(&failover, &nodes, NOW + 4500, &node));
    ck_assert_uint_eq(node, 2);
    failover.n_fruitless = 4;
    ck_assert_uint_eq(failover_silent_ms(&failover, &nodes), NOW + 6000);
    nodes.down = 1;
    ck_assert_uint_eq(failover_silent_ms(&failover, &nodes), NOW + 1500);
}
END_TEST

/* A cluster that takes `each_ms` for each bundle in the window. Returns the longest latency. */
static uint64_t run_rounds(struct window *window, uint64_t *now_ms, uint64_t base_ms,
                           uint64_t each_ms)
{
    uint64_t longest_ms = 0;

    for (uint32_t round = 0; round < 200; round++) {
        uint64_t sent_ms = *now_ms, latency_ms = base_ms + each_ms * window->size;
        *now_ms += latency_ms;
        for (uint32_t n = window->size; n > 0; n--) {
            window->n_used = window->size;
            window_on_outcome(window, 1, sent_ms, *now_ms);
        }
        longest_ms = round < 20 ? 0 : max_u64(longest_ms, latency_ms);
    }
    return longest_ms;
}

START_TEST(the_window_bounds_the_queue_at_any_distance)
{
    const uint64_t base_ms = _i == 0 ? 100 : 1500;
    struct window window = {.size = WINDOW_INITIAL};
    uint64_t now_ms = NOW;

    (void)run_rounds(&window, &now_ms, base_ms, 0);
    ck_assert_uint_eq(window.size, WINDOW_MAX);
    ck_assert_uint_lt(run_rounds(&window, &now_ms, base_ms, 20),
                      2 * (2 * base_ms + WINDOW_QUEUE_MS));
    (void)run_rounds(&window, &now_ms, base_ms, 0);
    ck_assert_uint_eq(window.size, WINDOW_MAX);
}
END_TEST

START_TEST(one_burst_of_refusals_halves_it_once)
{
    struct window window = {.size = 64, .n_used = 64};

    for (uint32_t i = 1; i <= 64; i++)
        window_on_busy(&window, NOW, NOW + i);
    ck_assert_uint_eq(window.size, 32);
    window.n_used = 1;
    window_on_abandoned(&window, 2 * (uint64_t)NOW,
                        3 * (uint64_t)NOW); /* a quiet caller in an outage */
    ck_assert_uint_eq(window.size, 32);
}
END_TEST

START_TEST(full_bundles_take_more_places_and_open_the_window_as_fast)
{
    struct window window = {.size = 16, .n_used = 16};

    ck_assert_uint_eq(window_places(1), 1);
    ck_assert_uint_eq(window_places(25), 1);
    ck_assert_uint_eq(window_places(26), 2);
    ck_assert_uint_eq(window_places(100), 4);
    ck_assert_uint_eq(window_places(1000), 4);
    for (uint32_t i = 0; i < 4; i++)
        window_on_outcome(&window, 4, NOW, NOW + 10);
    ck_assert_uint_eq(window.size, 32);
}
END_TEST

UNIT_MAIN("flow", nullptr, nullptr, {
    tcase_add_test(tc, the_allowance_follows_the_network);
    tcase_add_test(tc, pauses_grow_and_differ);
    tcase_add_test(tc, a_distant_node_gets_time_and_a_dead_one_is_passed_over);
    tcase_add_loop_test(tc, the_window_bounds_the_queue_at_any_distance, 0, 2);
    tcase_add_test(tc, one_burst_of_refusals_halves_it_once);
    tcase_add_test(tc, full_bundles_take_more_places_and_open_the_window_as_fast);
})
