/* inflow: peers send at given rates, and the node looks as often as it has to. Peer 0 is the node.
 */
#include "common/pure/fetch/inflow.h"

#include "tests/support/unit.h"

constexpr unsigned N = 4;
constexpr unsigned OTHERS = 0xe;
constexpr unsigned LINE = 125000; /* bytes a second */

static struct inflow inflow;
static struct inflow_sample samples[N];
static uint64_t rates[N]; /* of each peer's unfinished frame */
static uint64_t now_ms;
static uint64_t test_rate; /* at which a line test is answered; 0: never */
static uint64_t tested, test_bytes;

static void setup(void)
{
    inflow = (struct inflow){};
    memset(samples, 0, sizeof(samples));
    memset(rates, 0, sizeof(rates));
    now_ms = 100000;
    test_rate = tested = test_bytes = 0;
    inflow_look(&inflow, samples, N, now_ms);
}

static void answer_test(void)
{
    uint32_t peer;
    const uint64_t n_bytes = inflow_begin_test(&inflow, OTHERS, &peer);

    if (n_bytes == 0)
        return;
    tested |= bit_u64(peer);
    test_bytes += n_bytes;
    if (test_rate != 0)
        inflow_end_test(&inflow, n_bytes, 0, now_ms + n_bytes * 1000 / test_rate);
}

static void pass(uint64_t ms)
{
    for (const uint64_t end_ms = now_ms + ms; now_ms < end_ms;) {
        now_ms += INFLOW_LOOK_MS;
        for (uint32_t i = 0; i < N; i++) {
            samples[i].arrived_bytes += rates[i] * INFLOW_LOOK_MS / 1000;
            samples[i].unfinished_bytes += rates[i] * INFLOW_LOOK_MS / 1000;
        }
        inflow_look(&inflow, samples, N, now_ms);
        answer_test();
    }
}

static void finish(uint32_t peer)
{
    rates[peer] = samples[peer].unfinished_bytes = 0;
}

START_TEST(whole_small_frames_are_no_transfer)
{
    for (uint32_t i = 0; i < 20; i++) {
        samples[1].arrived_bytes += LINE;
        samples[1].unfinished_bytes = i % 2 * 2000;
        pass(INFLOW_LOOK_MS);
        ck_assert_uint_eq(inflow.sending, 0);
    }
    ck_assert_uint_eq(tested, 0);
    ck_assert_uint_eq(inflow_deadline_ms(&inflow), UINT64_MAX);
}
END_TEST

START_TEST(a_peer_that_fills_the_line_is_waited_for_and_tests_cost_little)
{
    rates[1] = test_rate = LINE;
    for (uint32_t second = 0; second < 60; second++) {
        pass(1000);
        ck_assert_uint_eq(inflow.delivering, 1u << 1);
    }
    ck_assert_uint_eq(inflow.bytes_per_s, LINE);
    ck_assert_uint_eq(inflow_left(&inflow), 0);
    ck_assert_uint_eq(tested, 0xc);
    ck_assert_uint_le(test_bytes, 60 * LINE / 10);
}
END_TEST

START_TEST(a_frame_that_stands_still_is_given_up)
{
    rates[1] = LINE;
    pass(1000);
    rates[1] = 0;
    pass(4000);
    ck_assert_uint_eq(inflow.sending, 1u << 1);
    pass(1000);
    ck_assert_uint_eq(inflow.sending, 0);
}
END_TEST

/* From the start, or after it has filled the line for so long that tests have become rare. */
START_TEST(a_peer_that_trickles_is_left_within_five_seconds)
{
    rates[1] = test_rate = LINE;
    pass(_i == 0 ? 0 : 25000);
    rates[1] = LINE / 5;
    pass(5000);
    ck_assert_uint_eq(inflow.sending, 1u << 1);
    ck_assert_uint_eq(inflow.delivering, 0);
    ck_assert_uint_eq(inflow_left(&inflow), 1u << 1);
    finish(1);
    pass(60000);
    ck_assert_uint_eq(inflow_left(&inflow), 0);
}
END_TEST

START_TEST(a_small_share_of_a_full_line_is_no_trickle)
{
    rates[1] = LINE / 10;
    rates[2] = LINE - rates[1];
    test_rate = LINE;
    pass(20000);
    ck_assert_uint_eq(inflow.delivering, 0x6);
    finish(2);
    rates[1] = _i == 0 ? LINE : LINE / 10;
    test_rate = 0; /* the other transfer is evidence enough */
    pass(3000);
    ck_assert_uint_eq(inflow_left(&inflow), _i == 0 ? 0 : 1u << 1);
}
END_TEST

START_TEST(a_rate_from_before_the_line_became_narrow_does_not_count)
{
    samples[2].arrived_bytes += 100 * LINE;
    pass(1000);
    rates[1] = test_rate = LINE;
    pass(20000);
    ck_assert_uint_eq(inflow_left(&inflow), 0);
}
END_TEST

UNIT_MAIN("inflow", setup, nullptr, {
    tcase_add_test(tc, whole_small_frames_are_no_transfer);
    tcase_add_test(tc, a_peer_that_fills_the_line_is_waited_for_and_tests_cost_little);
    tcase_add_test(tc, a_frame_that_stands_still_is_given_up);
    tcase_add_loop_test(tc, a_peer_that_trickles_is_left_within_five_seconds, 0, 2);
    tcase_add_loop_test(tc, a_small_share_of_a_full_line_is_no_trickle, 0, 2);
    tcase_add_test(tc, a_rate_from_before_the_line_became_narrow_does_not_count);
})
