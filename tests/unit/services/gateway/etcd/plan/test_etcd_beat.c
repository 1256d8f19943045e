/* etcd_beat: how long a keep-alive waits. */
#include "services/gateway/etcd/plan/etcd_beat.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

/* The wall clock is this far ahead of the monotonic one, and on a beat when that shows 0. */
constexpr uint64_t WALL_AHEAD_MS = 1800000000000;
constexpr unsigned WRITE_MS = 8;

static struct etcd_beat beat;

static void setup(void)
{
    beat = (struct etcd_beat){0};
}

static uint64_t wait_ms(uint64_t now_ms, bool is_alone, int64_t ttl_s, uint64_t age_ms)
{
    const struct etcd_beat_arrival arrival = {now_ms, WALL_AHEAD_MS + now_ms, is_alone, ttl_s,
                                              age_ms};

    return etcd_beat_arrive(&beat, &arrival) - now_ms;
}

START_TEST(a_new_stream_does_not_wait_before_its_first_answer)
{
    ck_assert_uint_eq(wait_ms(1, true, 60, 0), 0);
    ck_assert_uint_eq(wait_ms(2, false, 60, 0), 0);
    etcd_beat_answer(&beat, 9);
    ck_assert_uint_eq(wait_ms(10, false, 60, 0), 390);
}
END_TEST

static const struct {
    int64_t ttl_s;
    uint64_t period_ms;
} periods[] = {{4, 200}, {6, 200}, {7, 400}, {9000000000, 400}};

START_TEST(all_arrivals_of_a_period_are_due_at_its_end)
{
    const uint64_t period_ms = periods[_i].period_ms;

    ck_assert_uint_le(16 * period_ms, 1000 * (uint64_t)periods[_i].ttl_s);
    etcd_beat_answer(&beat, 0);
    for (uint64_t now_ms = 4001; now_ms <= 4000 + period_ms; now_ms++)
        ck_assert_uint_eq(now_ms + wait_ms(now_ms, false, periods[_i].ttl_s, 0), 4000 + period_ms);
}
END_TEST

START_TEST(the_beat_is_that_of_the_wall_clock)
{
    const struct etcd_beat_arrival arrival = {.now_ms = 5000, .wall_ms = 400 * 77 + 30, .ttl_s = 9};

    etcd_beat_answer(&beat, 0);
    ck_assert_uint_eq(etcd_beat_arrive(&beat, &arrival), 5370);
}
END_TEST

START_TEST(no_wait_reaches_into_the_last_third_of_a_lease)
{
    etcd_beat_answer(&beat, 0);
    ck_assert_uint_eq(wait_ms(4100, false, 9, 5700), 300);
    ck_assert_uint_eq(wait_ms(4100, false, 9, 5701), 0);
    ck_assert_uint_eq(wait_ms(4100, false, 9, UINT32_MAX), 0);
    ck_assert_uint_eq(wait_ms(4101, false, 0, 0), 0); /* an unknown lease */
    ck_assert_uint_eq(wait_ms(4101, false, 3, 0), 0);
}
END_TEST

START_TEST(a_client_that_awaits_each_answer_loses_at_most_two_beats_in_a_round)
{
    uint64_t now_ms = (uint64_t)_i * 37;

    for (unsigned round = 0; round < 3; round++, now_ms += 20000) {
        uint64_t waited_ms = 0;
        for (unsigned lease = 0; lease < 1000; lease++) {
            const uint64_t ms = wait_ms(now_ms, true, 60, 20000);
            waited_ms += ms;
            now_ms += ms + WRITE_MS;
            etcd_beat_answer(&beat, now_ms);
        }
        ck_assert_uint_le(waited_ms, 800);
    }
}
END_TEST

START_TEST(a_stream_with_one_lease_waits_each_time)
{
    etcd_beat_answer(&beat, 0);
    for (uint64_t now_ms = 1030; now_ms < 9000; now_ms += 2000) {
        ck_assert_uint_eq(wait_ms(now_ms, true, 5, 2000), 170);
        etcd_beat_answer(&beat, now_ms + 170 + WRITE_MS);
    }
}
END_TEST

START_TEST(a_stream_that_has_overlapped_waits_without_a_pause)
{
    etcd_beat_answer(&beat, 0);
    (void)wait_ms(10, true, 60, 0);
    (void)wait_ms(20, false, 60, 0);
    for (uint64_t now_ms = 400; now_ms < 4000; now_ms += 400) {
        etcd_beat_answer(&beat, now_ms + WRITE_MS);
        ck_assert_uint_eq(wait_ms(now_ms + 10, true, 60, 0), 390);
    }
}
END_TEST

UNIT_MAIN("etcd_beat", setup, nullptr, {
    tcase_add_test(tc, a_new_stream_does_not_wait_before_its_first_answer);
    tcase_add_loop_test(tc, all_arrivals_of_a_period_are_due_at_its_end, 0, N_ELEMENTS(periods));
    tcase_add_test(tc, the_beat_is_that_of_the_wall_clock);
    tcase_add_test(tc, no_wait_reaches_into_the_last_third_of_a_lease);
    tcase_add_loop_test(tc, a_client_that_awaits_each_answer_loses_at_most_two_beats_in_a_round, 0,
                        11);
    tcase_add_test(tc, a_stream_with_one_lease_waits_each_time);
    tcase_add_test(tc, a_stream_that_has_overlapped_waits_without_a_pause);
})
