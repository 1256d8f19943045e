/*
 * How long a core waits for its leader: longer after each term that came to nothing, and only for
 * one that serves what waits.
 */
#include "tests/support/unit.h"

#include "tests/support/core_solo_blocks.h"

constexpr unsigned STEP_MS = 50;
#define STALL_MS (2u * SOLO_PATIENCE_MS)

/* The leader beats, and its heartbeat says no more than that. */
static void hear_leader(void)
{
    struct core_view view = solo_look();
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = view.leader};

    beat.heartbeat = (struct wire_heartbeat){
        .reply = HEARTBEAT_LEADER, .epoch = 1, .term = view.term.term, .high = view.high_qc};
    solo_say(&beat);
}

static void pend(uint64_t oldest_ms, uint32_t n_full)
{
    struct input input = {.kind = INPUT_PENDING, .from = VALIDATOR_NONE};

    input.pending.any = true;
    input.pending.oldest_ms = oldest_ms;
    input.pending.n_full = n_full;
    solo_say(&input);
}

static void pend_since(uint64_t oldest_ms)
{
    pend(oldest_ms, 1);
}

/* How long the leader is waited for from now on. */
static uint64_t patience_ms(void)
{
    uint64_t start_ms = solo.now_ms;

    while (solo_noted(NOTE_TIMED_OUT) == REASON_END) {
        hear_leader();
        ck_assert_uint_lt(solo.now_ms, start_ms + 60000);
        solo_tick(STEP_MS);
    }
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_STALL);
    return solo.now_ms - start_ms;
}

/* One impatient validator moves nobody, unless it is the one that all wait for. */
START_TEST(a_leader_that_gives_up_is_followed_at_once)
{
    struct qc root = qc_of_root(&solo.config.set);
    struct input input = {.kind = INPUT_TIMEOUT, .from = _i == 1 ? SOLO_LEADER : 2};

    input.timeout.timeout = (struct wire_timeout){
        .epoch = 1, .term = 1, .high = root.rank, .voter = (uint64_t)input.from};
    input.timeout.high_qc = &root;
    solo_say(&input);
    ck_assert((solo_signed(INTENT_TIMEOUT) != nullptr) == (_i == 1));
}
END_TEST

static void enter_term(uint64_t term)
{
    struct entry entry = {.kind = ENTRY_TC, .tc.term = {1, term - 1}, .tc.signers = SOLO_QUORUM};
    struct input input = {.kind = INPUT_ENTRY, .from = 2, .entry = &entry};

    entry.tc.high_qc = qc_of_root(&solo.config.set);
    solo_say(&input);
    ck_assert_uint_eq(solo_look().term.term, term);
}

START_TEST(the_stall_timer_backs_off)
{
    static const uint64_t want_ms[] = {STALL_MS, STALL_MS * 3 / 2, STALL_MS * 9 / 4};

    for (uint64_t term = 2; term <= (uint64_t)_i + 1; term++)
        enter_term(term);
    pend_since(solo.now_ms);
    ck_assert_uint_eq(patience_ms(), STALL_MS / 2 + want_ms[_i]);
}
END_TEST

/* A certificate of the term shows that its leader works: what is slow is something else. */
START_TEST(a_certificate_starts_the_clock_again)
{
    struct qc root = qc_of_root(&solo.config.set);
    struct proposal first = solo_after_timeout(&root, 1, 2);

    solo_give(&first);
    pend_since(solo.now_ms - STALL_MS);
    solo_tick(STALL_MS / 2);
    hear_leader();
    solo_certify(&first);
    ck_assert_uint_eq(patience_ms(), STALL_MS * 3 / 2);
}
END_TEST

/* One that hands the lead on to itself would else be waited for without end. */
START_TEST(a_handoff_does_not_start_it_again)
{
    const uint64_t later_ms = STALL_MS * 3 / 4;
    struct proposal first = solo_first();
    struct proposal last = solo_child(&first);

    solo_give(&first);
    solo_certify(&first);
    pend_since(solo.now_ms);
    for (uint64_t ms = 0; ms < later_ms; ms += STEP_MS) {
        hear_leader();
        solo_tick(STEP_MS);
    }
    last.header.handoff = 2 + 1;
    solo_seal(&last);
    solo_give(&last);
    solo_certify(&last);
    solo_commit(&last);
    ck_assert_uint_eq(solo_look().leader, 2);
    ck_assert_uint_eq(patience_ms(), STALL_MS / 2 + STALL_MS - later_ms);
}
END_TEST

/* It was voted for in another run, perhaps by others alone; a leader that only beats will never
 * commit it. */
START_TEST(a_certified_block_is_waited_for_after_a_start)
{
    struct proposal first = solo_first();
    struct safety_record record = solo_record();

    record.high_qc = solo_qc(&first);
    solo_boot(&record);
    solo_admit();
    ck_assert_uint_le(patience_ms(), STALL_MS);
}
END_TEST

/* A validator that voted for a block wants it certified in this term. In the next one nobody may
 * be able to: only few voted for it, and the new leader has never seen it. */
START_TEST(what_was_voted_for_is_waited_for_in_its_term_only)
{
    struct proposal first = solo_first();

    solo_expect_voted(&first);
    ck_assert_uint_eq(patience_ms(), STALL_MS);
    enter_term(2);
    for (uint64_t ms = 0; ms < 10 * STALL_MS; ms += STEP_MS) {
        hear_leader();
        solo_tick(STEP_MS);
        ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_END);
    }
}
END_TEST

static void wait_with_leader(uint64_t ms)
{
    for (uint64_t end_ms = solo.now_ms + ms; solo.now_ms < end_ms;) {
        hear_leader();
        solo_tick(STEP_MS);
        ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_END);
        ck_assert_ptr_null(solo_signed(INTENT_TIMEOUT));
    }
}

/* A leader that writes for no longer goes on sending heartbeats. */
static uint64_t quick_ms(void)
{
    return 2 * solo.config.heartbeat_ms;
}

/* Where all disks are slow no leader could do better: it has the time of four writes, of which
 * ours is one. */
START_TEST(a_slow_disk_of_ours_is_no_fault_of_the_leader)
{
    struct proposal first = solo_first();
    uint64_t write_ms = 2 * STALL_MS;

    solo.is_holding = true;
    solo_expect_voted(&first);
    wait_with_leader(write_ms);
    solo.is_holding = false;
    ck_assert_uint_eq(patience_ms(), STALL_MS + 4 * (write_ms - quick_ms()) - write_ms);
}
END_TEST

/* It says nothing while it writes. */
START_TEST(where_disks_are_slow_a_silent_leader_may_be_writing)
{
    struct proposal first = solo_first();

    solo.is_holding = true;
    solo_expect_voted(&first);
    wait_with_leader(STALL_MS);
    solo.is_holding = false; /* written by the next step */
    uint64_t write_ms = STALL_MS + STEP_MS;
    uint64_t heard_ms = solo.now_ms - STEP_MS;
    while (solo_noted(NOTE_TIMED_OUT) == REASON_END)
        solo_tick(STEP_MS);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_LEADER_SILENT);
    ck_assert_uint_eq(solo.now_ms - heard_ms, SOLO_PATIENCE_MS + 2 * (write_ms - quick_ms()));
}
END_TEST

/* It would keep the next write waiting, and that may hold the next leader's block. */
START_TEST(a_timeout_is_not_signed_again_while_it_is_written)
{
    pend_since(solo.now_ms);
    solo.is_holding = true;
    (void)patience_ms();
    wait_with_leader(2 * STALL_MS);
    solo.is_holding = false;
    solo_tick(STEP_MS);
    ck_assert_ptr_nonnull(solo_sent(SEND_TIMEOUT));
}
END_TEST

/* Leader 1 commits one block with bundles every second; the oldest request stays. */
static uint64_t served_ms(bool is_full, uint32_t n_full)
{
    struct proposal block = solo_first();
    uint64_t start_ms = solo.now_ms;

    pend(start_ms, n_full);
    while (solo.now_ms < start_ms + 12000) {
        struct input body = {.kind = INPUT_PAYLOAD, .from = VALIDATOR_NONE};
        block.is_payload_empty = false;
        body.payload.block = block.id;
        body.payload.is_valid = true;
        body.payload.is_full = is_full;
        solo_give(&block);
        solo_say(&body);
        solo_commit(&block);
        for (uint32_t i = 0; i < 1000 / STEP_MS; i++) {
            hear_leader();
            solo_tick(STEP_MS);
            if (solo_look().timed_out.term > 0)
                return solo.now_ms - start_ms;
        }
        block = solo_child(&block);
    }
    return UINT64_MAX;
}

START_TEST(a_leader_that_passes_over_what_waits_is_ended)
{
    uint64_t ms = served_ms(false, 1);

    ck_assert_uint_ge(ms, STALL_MS);
    ck_assert_uint_le(ms, 2 * STALL_MS + STALL_MS / 2);
}
END_TEST

static void measure_round_trip(uint32_t to, uint32_t rtt_ms)
{
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = to, .rtt_ms = rtt_ms};

    beat.heartbeat = (struct wire_heartbeat){.epoch = 1, .term = 1, .high = solo_look().high_qc};
    solo_say(&beat);
}

/* Over such links, full blocks are all that a leader can do: there is a queue, and no censor. */
START_TEST(a_queue_ends_no_term)
{
    measure_round_trip(2, 330);
    ck_assert_uint_eq(served_ms(true, 10), UINT64_MAX);
}
END_TEST

/* TIMER 9. It gains nothing by also answering heartbeats late. */
START_TEST(a_leader_that_idles_between_full_blocks_is_ended)
{
    measure_round_trip(1, 330);
    uint64_t ms = served_ms(true, 10);

    ck_assert_uint_ge(ms, 5 * 1000);
    ck_assert_uint_le(ms, 6 * 1000);
}
END_TEST

/* It has had room for all that waited, twice over, and still leaves the oldest request out. */
START_TEST(full_blocks_hide_no_censor)
{
    measure_round_trip(2, 330);
    uint64_t ms = served_ms(true, 1);

    ck_assert_uint_ge(ms, 4 * 1000);
    ck_assert_uint_le(ms, 4 * 1000 + 2 * STALL_MS + STALL_MS / 2);
}
END_TEST

/* Sleeps as a node does, and returns how often it had to wake up by itself. */
static uint32_t sleep_until(uint64_t end_ms)
{
    uint32_t n_wakeups = 0;

    for (; core_wake_ms(solo.core) < end_ms; n_wakeups++) {
        ck_assert_uint_le(core_wake_ms(solo.core), core_deadline_ms(solo.core) + SOLO_BEAT_MS / 4);
        solo_tick(core_wake_ms(solo.core) - solo.now_ms);
    }
    solo.now_ms = end_ms;
    return n_wakeups;
}

static uint32_t follow_heartbeats(uint32_t n)
{
    uint32_t n_wakeups = 0;

    while (n-- > 0) {
        n_wakeups += sleep_until(solo.now_ms + SOLO_BEAT_MS);
        hear_leader();
    }
    return n_wakeups;
}

START_TEST(the_leader_s_heartbeat_becomes_a_follower_s_only_wakeup)
{
    (void)sleep_until(solo.now_ms + 10 + 35 * (uint64_t)_i);
    hear_leader();
    (void)follow_heartbeats(5);
    ck_assert_uint_eq(follow_heartbeats(20), 0);
}
END_TEST

START_TEST(a_sleeping_follower_gives_up_a_silent_leader_in_time)
{
    (void)follow_heartbeats(5);
    uint64_t heard_ms = solo.now_ms;
    while (solo_noted(NOTE_TIMED_OUT) == REASON_END)
        solo_tick(core_wake_ms(solo.core) - solo.now_ms);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_LEADER_SILENT);
    ck_assert_uint_eq(solo.now_ms, heard_ms + SOLO_PATIENCE_MS);
}
END_TEST

UNIT_MAIN("core_timers", solo_start, solo_end, {
    tcase_add_loop_test(tc, a_leader_that_gives_up_is_followed_at_once, 0, 2);
    tcase_add_loop_test(tc, the_stall_timer_backs_off, 0, 3);
    tcase_add_test(tc, a_certificate_starts_the_clock_again);
    tcase_add_test(tc, a_handoff_does_not_start_it_again);
    tcase_add_test(tc, a_certified_block_is_waited_for_after_a_start);
    tcase_add_test(tc, what_was_voted_for_is_waited_for_in_its_term_only);
    tcase_add_test(tc, a_slow_disk_of_ours_is_no_fault_of_the_leader);
    tcase_add_test(tc, where_disks_are_slow_a_silent_leader_may_be_writing);
    tcase_add_test(tc, a_timeout_is_not_signed_again_while_it_is_written);
    tcase_add_test(tc, a_leader_that_passes_over_what_waits_is_ended);
    tcase_add_test(tc, a_queue_ends_no_term);
    tcase_add_test(tc, a_leader_that_idles_between_full_blocks_is_ended);
    tcase_add_test(tc, full_blocks_hide_no_censor);
    tcase_add_loop_test(tc, the_leader_s_heartbeat_becomes_a_follower_s_only_wakeup, 0, 6);
    tcase_add_test(tc, a_sleeping_follower_gives_up_a_silent_leader_in_time);
})
