#include "services/consensus/peers/peer_watch.h"

#include "tests/support/unit.h"

constexpr unsigned SILENCE_MS = 2000;
constexpr unsigned START_MS = 10000;
constexpr int PEER = 3;

static struct peer_watch watch;

static void started(void)
{
    peer_watch_start(&watch, START_MS);
}

/* Turns every 100 ms up to `now_ms`; the peer is heard then, if at all. */
static uint64_t turn_and_hear(uint64_t now_ms, uint64_t seen_ms)
{
    while (watch.turned_ms < now_ms) {
        uint64_t next_ms = watch.turned_ms + 100;
        peer_watch_turn(&watch, next_ms < now_ms ? next_ms : now_ms, SILENCE_MS);
    }
    return peer_watch_heard(&watch, PEER, seen_ms);
}

START_TEST(back_after_a_silence)
{
    ck_assert_uint_eq(turn_and_hear(10500, 10500), 0);
    ck_assert_uint_eq(turn_and_hear(12499, 12499), 0);
    ck_assert_uint_eq(watch.peers[PEER].rejoined_ms, 0);
    ck_assert_uint_eq(turn_and_hear(14499, 14499), 2000);
    ck_assert_uint_eq(watch.peers[PEER].rejoined_ms, 14499);
    ck_assert_uint_eq(turn_and_hear(15000, 15000), 0);
    ck_assert_uint_eq(watch.peers[PEER].rejoined_ms, 14499);
    ck_assert_uint_eq(watch.peers[PEER + 1].rejoined_ms, 0);
}
END_TEST

START_TEST(silence_counts_from_our_start)
{
    ck_assert_uint_eq(turn_and_hear(15000, 0), 0);
    ck_assert_uint_eq(watch.peers[PEER].rejoined_ms, 0);
    ck_assert_uint_eq(turn_and_hear(16000, 16000), 6000);
}
END_TEST

START_TEST(the_same_message_is_heard_once)
{
    ck_assert_uint_eq(turn_and_hear(15000, 15000), 5000);
    ck_assert_uint_eq(turn_and_hear(19000, 15000), 0);
    ck_assert_uint_eq(turn_and_hear(19000, 19000), 4000);
}
END_TEST

/* A stop of ours of half the silence and more is nobody's. */
START_TEST(our_own_absence_is_no_silence)
{
    ck_assert_uint_eq(turn_and_hear(10500, 10500), 0);
    peer_watch_turn(&watch, 60000, SILENCE_MS);
    ck_assert_uint_eq(peer_watch_heard(&watch, PEER, 59990), 0);
    ck_assert_uint_eq(turn_and_hear(61000, 61000), 0);
    ck_assert_uint_eq(watch.peers[PEER].rejoined_ms, 0);
    ck_assert_uint_eq(turn_and_hear(63500, 63500), 2500);
}
END_TEST

/* Its clock is 300 ms ahead; the answer took 40 ms there and back. */
START_TEST(an_answer_measures_distance_and_clock)
{
    struct answer_times times = {
        .stamp_ms = 10000, .now_ms = 10040, .sent_ms = 500280, .wall_ms = 500000};
    const struct watched_peer *peer = &watch.peers[PEER];

    peer_watch_measure(&watch, PEER, &times);
    ck_assert(peer->is_measured && peer->is_clock_known);
    ck_assert_uint_eq(peer->rtt_ms, 40);
    ck_assert_int_eq(peer->clock_offset_ms, 300);

    /* Too slow to say anything about the clock, which stays as it was. */
    times.now_ms = 10000 + CLOCK_RTT_MAX_MS + 1;
    times.sent_ms = 0;
    peer_watch_measure(&watch, PEER, &times);
    ck_assert_uint_eq(peer->rtt_ms, CLOCK_RTT_MAX_MS + 1);
    ck_assert_int_eq(peer->clock_offset_ms, 300);
}
END_TEST

START_TEST(an_answer_to_nothing_measures_nothing)
{
    peer_watch_measure(&watch, PEER, &(struct answer_times){.stamp_ms = 0, .now_ms = 5});
    peer_watch_measure(&watch, PEER, &(struct answer_times){.stamp_ms = 6, .now_ms = 5});
    ck_assert(!watch.peers[PEER].is_measured);
}
END_TEST

static void measure(uint32_t peer, uint64_t rtt_ms)
{
    peer_watch_measure(&watch, peer,
                       &(struct answer_times){.stamp_ms = START_MS, .now_ms = START_MS + rtt_ms});
}

/* Neither one slow validator nor a queue makes the way to a quorum longer. */
START_TEST(a_quorum_is_as_far_as_its_last_member)
{
    measure(1, 2);
    ck_assert_uint_eq(peer_watch_quorum_ms(&watch, 4, 0), 0);
    measure(2, 5000);
    measure(3, 100);
    ck_assert_uint_eq(peer_watch_quorum_ms(&watch, 4, 0), 100);
    measure(3, 900);
    ck_assert_uint_eq(peer_watch_quorum_ms(&watch, 4, 0), 101);
    measure(3, 40);
    ck_assert_uint_eq(peer_watch_quorum_ms(&watch, 4, 0), 40);
}
END_TEST

START_TEST(the_nearest_counts)
{
    const uint64_t rtt_ms[] = {900, 60, 5000};
    ck_assert_uint_eq(peer_watch_nearest_ms(&watch, 4), 0);
    for (uint32_t i = 0; i < 3; i++) {
        const struct answer_times times = {.stamp_ms = START_MS, .now_ms = START_MS + rtt_ms[i]};
        peer_watch_measure(&watch, i, &times);
        ck_assert_uint_eq(peer_watch_nearest_ms(&watch, 4), i == 0 ? PEER_NEAREST_MAX_MS : 60);
    }
}
END_TEST

/* The peer's heartbeats of two machines, a second each; the numbers of the first one grow. */
static void hear_both(uint64_t from_ms, uint64_t to_ms)
{
    for (uint64_t now_ms = from_ms; now_ms < to_ms; now_ms += 1000) {
        peer_watch_probe(&watch, PEER, 100 + now_ms / 2000, now_ms);
        peer_watch_probe(&watch, PEER, 0, now_ms + 500);
    }
}

START_TEST(two_machines_with_one_key)
{
    hear_both(START_MS, START_MS + 5000);
    ck_assert(!peer_watch_is_double(&watch, PEER, START_MS + 5000));
    hear_both(START_MS + 5000, START_MS + 40000);
    for (uint64_t now_ms = START_MS + 40000; now_ms < START_MS + 49500; now_ms += 1000)
        ck_assert(peer_watch_is_double(&watch, PEER, now_ms));
    ck_assert(!peer_watch_is_double(&watch, PEER, START_MS + 49500));
    ck_assert(!peer_watch_is_double(&watch, PEER + 1, START_MS + 40000));
}
END_TEST

/* Every 2 s, which no supervisor allows for long, and with an old connection's rest each time. */
START_TEST(a_node_that_starts_again_and_again_is_one)
{
    for (uint64_t now_ms = START_MS; now_ms < START_MS + 60000; now_ms += 2000) {
        for (uint64_t i = 0; i < 5; i++) {
            peer_watch_probe(&watch, PEER, now_ms, now_ms + i);
            peer_watch_probe(&watch, PEER, 0, now_ms + i);
        }
        ck_assert(!peer_watch_is_double(&watch, PEER, now_ms + 10));
    }
}
END_TEST

UNIT_MAIN("peer_watch", started, nullptr, {
    tcase_add_test(tc, back_after_a_silence);
    tcase_add_test(tc, two_machines_with_one_key);
    tcase_add_test(tc, a_node_that_starts_again_and_again_is_one);
    tcase_add_test(tc, silence_counts_from_our_start);
    tcase_add_test(tc, the_same_message_is_heard_once);
    tcase_add_test(tc, our_own_absence_is_no_silence);
    tcase_add_test(tc, a_quorum_is_as_far_as_its_last_member);
    tcase_add_test(tc, the_nearest_counts);
    tcase_add_test(tc, an_answer_measures_distance_and_clock);
    tcase_add_test(tc, an_answer_to_nothing_measures_nothing);
})
