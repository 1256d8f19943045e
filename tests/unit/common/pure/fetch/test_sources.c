#include "common/pure/fetch/planner.h"

#include "tests/support/unit.h"

constexpr unsigned N = 4;
constexpr unsigned ALL_HEARD = 0xeu;
constexpr unsigned QUICK_MS = 20;
#define PATIENCE_MIN_MS (sources.config.limits.patience_min_ms)
#define LOST_MS (sources.config.limits.lost_ms)

static struct sources sources;
static struct strikes strikes;
static uint64_t now_ms;

static void begin(const struct sources_limits *limits, uint64_t heard)
{
    sources = (struct sources){.heard = heard};
    strikes = (struct strikes){.peers = {{0}}};
    now_ms = 5000;
    sources_init(&sources, &(struct sources_config){*limits, &strikes, 0, N});
}

static void setup(void)
{
    begin(&planner_parallel_limits, ALL_HEARD);
}

static uint64_t ask(uint32_t peer)
{
    return sources_ask(&sources, peer,
                       &(struct source_request){.from = 7, .to = 9, .asked_ms = now_ms});
}

static void answer(uint32_t peer, uint64_t request)
{
    struct source_request asked;

    ck_assert(sources_answered(&sources, peer, request, now_ms, &asked));
    ck_assert_uint_eq(asked.from, 7);
}

static void exchange(uint32_t peer, uint64_t took_ms)
{
    uint64_t request = ask(peer);

    now_ms += took_ms;
    answer(peer, request);
}

static enum source_due due(void)
{
    struct source_request asked;
    uint32_t peer;

    return sources_due(&sources, now_ms, &peer, &asked);
}

/* The peers that are chosen in one round, a bit each. */
static uint64_t chosen_for(uint64_t from)
{
    uint64_t set = 0;

    for (uint32_t i = 0; i < N; i++) {
        uint32_t peer = sources_choose(&sources, from, now_ms);
        set |= peer == SOURCE_NONE ? 0 : UINT64_C(1) << peer;
    }
    return set;
}

static uint64_t chosen(void)
{
    return chosen_for(1);
}

START_TEST(peers_take_turns_unless_paused_or_struck)
{
    ck_assert_uint_eq(chosen(), 0xe);
    sources_pause(&sources, 1, now_ms);
    strikes_add(&strikes, 2, STRIKE_BAD_BLOCKS, now_ms);
    ck_assert_uint_eq(chosen(), 0x8);
    now_ms += SOURCE_PAUSE_MS;
    ck_assert_uint_eq(chosen(), 0xa);
}
END_TEST

START_TEST(silent_peers_are_asked_only_if_no_other_can_be)
{
    begin(&planner_serial_limits, 0x4);
    ck_assert_uint_eq(chosen(), 0x4);
    sources_pause(&sources, 2, now_ms);
    ck_assert_uint_eq(chosen(), 0xa);
    begin(&planner_parallel_limits, 0x4);
    ck_assert_uint_eq(chosen(), 0xe);
}
END_TEST

START_TEST(a_peer_is_not_asked_for_what_it_has_pruned)
{
    sources_note_floor(&sources, 2, 100, now_ms);
    ck_assert_uint_eq(chosen_for(100), 0xa);
    ck_assert_uint_eq(chosen_for(101), 0xe);
    ck_assert_uint_eq(sources_pruned(&sources, 100), 0x4);
    ck_assert_uint_eq(sources_pruned(&sources, 101), 0);
    now_ms += SOURCE_FLOOR_MS;
    ck_assert_uint_eq(chosen_for(100), 0xe);
}
END_TEST

START_TEST(a_peer_owes_so_much_and_no_more)
{
    struct source_request got;

    for (uint32_t i = 0; i < planner_parallel_limits.per_peer; i++) {
        ck_assert_uint_eq(chosen(), 0xe);
        (void)ask(3);
    }
    ck_assert_uint_eq(chosen(), 0x6);
    ck_assert(!sources_answered(&sources, 2, 1, now_ms, &got)); /* it was not asked */
    answer(3, 2);
    ck_assert(!sources_answered(&sources, 3, 2, now_ms, &got)); /* once */
    ck_assert_uint_eq(chosen(), 0xe);
}
END_TEST

START_TEST(one_at_a_time_means_among_all_peers)
{
    begin(&planner_serial_limits, ALL_HEARD);
    (void)ask(1);
    ck_assert_uint_eq(chosen(), 0);
    now_ms += PATIENCE_MIN_MS;
    ck_assert_int_eq(due(), SOURCE_LATE);
    ck_assert_uint_eq(chosen(), 0xc);
}
END_TEST

START_TEST(what_is_late_is_told_once_and_then_lost)
{
    (void)ask(1);
    ck_assert_uint_eq(sources_deadline_ms(&sources), now_ms + PATIENCE_MIN_MS);
    now_ms += PATIENCE_MIN_MS - 1;
    ck_assert_int_eq(due(), SOURCE_NOT_DUE);
    now_ms += 1;
    ck_assert_int_eq(due(), SOURCE_LATE);
    ck_assert_int_eq(due(), SOURCE_NOT_DUE);
    ck_assert_uint_eq(chosen(), 0xc); /* nothing new for one that is late */
    now_ms = 5000 + LOST_MS;
    ck_assert_uint_eq(sources_deadline_ms(&sources), now_ms);
    ck_assert_int_eq(due(), SOURCE_LOST);
    ck_assert_int_eq(due(), SOURCE_NOT_DUE);
    ck_assert_uint_eq(chosen(), 0xe);
    ck_assert_uint_eq(sources_deadline_ms(&sources), UINT64_MAX);
}
END_TEST

START_TEST(a_late_answer_still_counts)
{
    uint64_t request = ask(1);

    now_ms += LOST_MS - 1;
    ck_assert_int_eq(due(), SOURCE_LATE);
    answer(1, request);
    ck_assert_uint_eq(chosen(), 0xe);
    now_ms += LOST_MS;
    ck_assert_int_eq(due(), SOURCE_NOT_DUE);
}
END_TEST

START_TEST(where_all_are_slow_none_is_late)
{
    exchange(2, 700);
    (void)ask(1);
    now_ms += 1399;
    ck_assert_int_eq(due(), SOURCE_NOT_DUE);
}
END_TEST

START_TEST(a_peer_that_drips_does_not_pass_for_a_slow_link)
{
    for (uint32_t i = 0; i < 5; i++) {
        uint64_t request = ask(1);
        exchange(2, QUICK_MS);
        exchange(2, QUICK_MS);
        now_ms += LOST_MS / 2;
        ck_assert_int_eq(due(), SOURCE_LATE);
        answer(1, request);
        ck_assert_uint_eq(sources.patience_ms, PATIENCE_MIN_MS);
    }
}
END_TEST

static const struct {
    uint64_t before_ms, took_ms, after_ms;
} patiences[] = {
    {1000, 5, 1000}, {1000, 1000, 2000}, {8000, 3000, 6000}, {8000, 5, 4000}, {8000, 60000, 32000}};

START_TEST(patience_follows_the_link)
{
    begin(&planner_serial_limits, ALL_HEARD);
    sources.patience_ms = patiences[_i].before_ms;
    exchange(1, patiences[_i].took_ms);
    ck_assert_uint_eq(sources.patience_ms, patiences[_i].after_ms);
}
END_TEST

START_TEST(only_a_peer_that_is_heard_is_given_more_time)
{
    begin(&planner_serial_limits, 0x2);
    (void)ask(1);
    now_ms += PATIENCE_MIN_MS;
    ck_assert_int_eq(due(), SOURCE_LATE);
    ck_assert_uint_eq(sources.patience_ms, 2 * PATIENCE_MIN_MS);
    sources_drop(&sources);
    (void)ask(2);
    now_ms += PATIENCE_MIN_MS;
    ck_assert_int_eq(due(), SOURCE_LATE);
    ck_assert_uint_eq(sources.patience_ms, 2 * PATIENCE_MIN_MS);
}
END_TEST

START_TEST(what_is_excused_is_lost_sooner)
{
    struct source_request got;
    uint32_t peer;

    begin(&planner_parallel_limits, 0);
    uint64_t early = ask(1);
    sources_hear(&sources, 0x2);
    (void)ask(1);
    uint64_t other = ask(2);
    now_ms += SOURCE_EXCUSED_MS;
    ck_assert_int_eq(sources_due(&sources, now_ms, &peer, &got), SOURCE_LOST);
    ck_assert_uint_eq(got.request, early);
    ck_assert(got.is_excused);
    ck_assert_int_eq(sources_due(&sources, now_ms, &peer, &got), SOURCE_LATE);
    ck_assert(!got.is_excused); /* asked since */
    ck_assert_int_eq(due(), SOURCE_LATE);
    ck_assert_int_eq(due(), SOURCE_NOT_DUE);
    answer(2, other);
}
END_TEST

START_TEST(dropped_requests_are_nobodys_fault)
{
    (void)ask(1);
    sources_drop(&sources);
    now_ms += LOST_MS;
    ck_assert_int_eq(due(), SOURCE_NOT_DUE);
}
END_TEST

/* ---- answers that are arriving ---- */

static struct inflow inflow;

/* Returns the first request that becomes due while the peers of `sending` send for this long. */
static enum source_due watch(uint64_t sending, uint64_t delivering, uint64_t for_ms)
{
    enum source_due found = SOURCE_NOT_DUE;

    inflow.sending = sending;
    inflow.delivering = delivering;
    for (const uint64_t end_ms = now_ms + for_ms; now_ms < end_ms && found == SOURCE_NOT_DUE;) {
        inflow.looked_ms = now_ms += 100;
        sources_watch(&sources, &inflow);
        found = due();
    }
    return found;
}

START_TEST(an_answer_that_is_arriving_is_never_late)
{
    begin(_i == 0 ? &planner_serial_limits : &planner_parallel_limits, ALL_HEARD);
    const uint64_t request = ask(1);
    ck_assert_int_eq(watch(0x2, 0x2, 300000), SOURCE_NOT_DUE);
    answer(1, request);
    ck_assert_uint_eq(sources.patience_ms, PATIENCE_MIN_MS);
}
END_TEST

START_TEST(a_peer_that_is_outpaced_is_late_but_its_answer_counts)
{
    begin(&planner_serial_limits, ALL_HEARD);
    const uint64_t request = ask(1);
    inflow.peers[1].outpaced_ms = now_ms;
    ck_assert_int_eq(watch(0x2, 0, PATIENCE_MIN_MS), SOURCE_LATE);
    ck_assert_int_eq(watch(0x2, 0, 30000), SOURCE_NOT_DUE);
    answer(1, request);
    ck_assert_uint_eq(chosen(), 0xc);
    sources_pause(&sources, 2, now_ms);
    sources_pause(&sources, 3, now_ms);
    ck_assert_uint_eq(chosen(), 0x2);
    inflow.peers[1].outpaced_ms = 0;
}
END_TEST

START_TEST(an_outpaced_peer_gets_no_request_while_a_faster_one_works)
{
    sources.left = 0x6;
    for (uint32_t i = 0; i < planner_parallel_limits.per_peer; i++)
        (void)ask(3);
    ck_assert_uint_eq(chosen(), 0);
}
END_TEST

START_TEST(what_others_send_excuses_a_peer_only_for_a_while)
{
    (void)ask(1);
    ck_assert_int_eq(watch(0x4, 0x4, 4000), SOURCE_NOT_DUE);
    ck_assert_int_eq(watch(0x4, 0x4, 1000), SOURCE_LATE);
}
END_TEST

START_TEST(endless_other_frames_are_no_answer)
{
    begin(&planner_serial_limits, ALL_HEARD);
    (void)ask(1);
    inflow.peers[1].arrived_bytes = 2 * FRAME_BYTES_MAX;
    ck_assert_int_eq(watch(0x2, 0x2, PATIENCE_MIN_MS), SOURCE_LATE);
    ck_assert_int_eq(watch(0x2, 0x2, LOST_MS), SOURCE_LOST);
    inflow.peers[1].arrived_bytes = 0;
}
END_TEST

/* Asks as many as may be, and lets all answer after this time. Returns how many that were. */
static uint32_t ask_all(uint64_t took_ms)
{
    uint64_t requests[2 * N];
    uint32_t peers[2 * N], n = 0;

    for (; (peers[n] = sources_choose(&sources, 7, now_ms)) != SOURCE_NONE; n++)
        requests[n] = ask(peers[n]);
    now_ms += took_ms;
    for (uint32_t i = 0; i < n; i++)
        answer(peers[i], requests[i]);
    return n;
}

START_TEST(many_pieces_are_asked_for_only_while_they_come_quickly)
{
    begin(&planner_piece_limits, ALL_HEARD);
    ck_assert_uint_eq(ask_all(8000), 2);
    ck_assert_uint_eq(ask_all(QUICK_MS), 2);
    ck_assert_uint_eq(ask_all(8000), (N - 1) * planner_piece_limits.per_peer);
    ck_assert_uint_eq(ask_all(8000), 2);
}
END_TEST

UNIT_MAIN("sources", setup, nullptr, {
    tcase_add_test(tc, many_pieces_are_asked_for_only_while_they_come_quickly);
    tcase_add_loop_test(tc, an_answer_that_is_arriving_is_never_late, 0, 2);
    tcase_add_test(tc, a_peer_that_is_outpaced_is_late_but_its_answer_counts);
    tcase_add_test(tc, an_outpaced_peer_gets_no_request_while_a_faster_one_works);
    tcase_add_test(tc, what_others_send_excuses_a_peer_only_for_a_while);
    tcase_add_test(tc, endless_other_frames_are_no_answer);
    tcase_add_test(tc, peers_take_turns_unless_paused_or_struck);
    tcase_add_test(tc, silent_peers_are_asked_only_if_no_other_can_be);
    tcase_add_test(tc, a_peer_is_not_asked_for_what_it_has_pruned);
    tcase_add_test(tc, a_peer_owes_so_much_and_no_more);
    tcase_add_test(tc, one_at_a_time_means_among_all_peers);
    tcase_add_test(tc, what_is_late_is_told_once_and_then_lost);
    tcase_add_test(tc, a_late_answer_still_counts);
    tcase_add_test(tc, where_all_are_slow_none_is_late);
    tcase_add_test(tc, a_peer_that_drips_does_not_pass_for_a_slow_link);
    tcase_add_loop_test(tc, patience_follows_the_link, 0, N_ELEMENTS(patiences));
    tcase_add_test(tc, only_a_peer_that_is_heard_is_given_more_time);
    tcase_add_test(tc, what_is_excused_is_lost_sooner);
    tcase_add_test(tc, dropped_requests_are_nobodys_fault);
})
